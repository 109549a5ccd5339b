# SPDX-License-Identifier: Apache-2.0
# The plugin on a node without iSCSI, for tests that run.sh calls with these arguments:
#
#	DIRECTORY PORT FINGERPRINT TOKEN READ_TOKEN TOKEN_FOR_ANOTHER_DIRECTORY
package Fixture;

use v5.36;

use Exporter qw(import);
use PVE::API2::Storage::Config;
use PVE::Storage;
use Symbol qw(qualify_to_ref);
use Test::More;

our @EXPORT =    ## no critic (ProhibitAutomaticExportation)
  qw(add client lun_count pve refused volumes %CALLED %GIVEN);

our %GIVEN;
@GIVEN{qw(dir port fingerprint token read_token other_token)} = map { /\A(.*)\z/s } @ARGV;

$PVE::Storage::CONFIG_FILE = "$GIVEN{dir}/storage.cfg";
$PVE::Storage::Custom::Holdfast::Settings::SECRET_DIR = "$GIVEN{dir}/priv";
$PVE::Storage::Custom::Holdfast::Settings::STATE_DIR = "$GIVEN{dir}/node-state";
$PVE::Storage::Custom::Holdfast::Settings::NODE_DIR = "$GIVEN{dir}/node-etc";
$PVE::Storage::Custom::Holdfast::System::RUN_DIR = "$GIVEN{dir}/node-run";
$PVE::Storage::Custom::Holdfast::Login::NAME_FILE = "$GIVEN{dir}/initiatorname.iscsi";
$PVE::Storage::Custom::Holdfast::Login::TIMEOUT = 120;
$PVE::Storage::Custom::Holdfast::System::PROBE_TIMEOUT = 120;
@PVE::Storage::Custom::Holdfast::Client::TIMEOUT{qw(poll query change retry)} = (120, 120, 120, 0);

# The last arguments of the functions that need a kernel with iSCSI.
our %CALLED;
for my $name (qw(attach log_in)) {
	local $SIG{__WARN__} = sub (@) { };    # this redefines it
	*{ qualify_to_ref("PVE::Storage::Custom::HoldfastPlugin::$name") } =
	  sub (@arguments) { $CALLED{$name} = \@arguments };
}

sub pve ($function, @arguments) {
	return PVE::Storage->can($function)->(PVE::Storage::config(), @arguments);
}

sub add ($id, %options) {
	%options = (server => '127.0.0.1', %GIVEN{qw(port fingerprint)},
		'holdfast-token' => $GIVEN{token}, %options);
	delete @options{ grep { !defined $options{$_} } keys %options };
	return PVE::API2::Storage::Config->create({ type => 'holdfast', storage => $id, %options });
}

sub refused ($name, $pattern, $function, @arguments) {
	return like(eval { $function->(@arguments); 'it succeeded' } // $@, $pattern, $name);
}

sub volumes ($id, @filter) {
	return join ' ', map { $_->{volid} } pve(vdisk_list => $id, @filter)->{$id}->@*;
}

sub client () {
	return PVE::Storage::Custom::Holdfast::Client->new(
		server => '127.0.0.1', %GIVEN{qw(port fingerprint token)});
}

sub lun_count () {
	return client()->call(GET => ['status'])->{disks};
}

1;
