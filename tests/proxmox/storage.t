#!/usr/bin/perl -T
# SPDX-License-Identifier: Apache-2.0
# The plugin against a real daemon and API, without iSCSI. run.sh starts them.
use v5.36;

use Fixture;
use Test::More;

my $api = 'PVE::API2::Storage::Config';
my $plugin = 'PVE::Storage::Custom::HoldfastPlugin';
my $MIB = 1 << 20;
my ($dir, $token) = @GIVEN{qw(dir token)};

local $SIG{__WARN__} = sub ($text) { fail("warning: $text") };

sub text_of ($file) {
	return PVE::Storage::Custom::Holdfast::System::read_line($file);
}

sub attached_naa ($volid, $snapname = undef) {
	pve(activate_volumes => [$volid], $snapname);
	return $CALLED{attach}[1]{naa};
}

# ---- definition

for my $case ([10, 11], [11, 11], [13, 13], [15, 15], [17, 17], [18, 17]) {
	local $SIG{__WARN__} = sub (@) { };    # in Proxmox, this redefines a constant
	local *PVE::Storage::APIVER = sub (@) { $case->[0] };
	is($plugin->api, $case->[1], "the version for a Proxmox with API $case->[0]");
}
is_deeply([$plugin->parse_volname('base-7-disk-1')],
	['images', 'base-7-disk-1', 7, undef, undef, 1, 'raw'], 'the name of a template');
for my $name ('vm-1-../x', 'vm-1-a b', "vm-1-a\n", 'vm-1-', 'vm-01-a', 'vm-1-a@b', 'view-1-2', '',
	'vm-1-a/vm-2-a', 'base-1-a/../vm-2-a') {
	refused('a bad volume name', qr/unable to parse/, sub { $plugin->parse_volname($name) });
}
is_deeply([($plugin->parse_volname('base-7-disk-1/vm-8-disk-0'))[1 .. 4]],
	['vm-8-disk-0', 8, 'base-7-disk-1', 7], 'the name of a linked clone');

sub portals ($scfg, @offered) {
	my $settings = 'PVE::Storage::Custom::Holdfast::Settings';
	local *PVE::Storage::Custom::Holdfast::Client::call =
	  sub (@) { return { target => 'iqn', portals => \@offered } };
	local *PVE::Storage::Custom::Holdfast::Client::server = sub (@) { return $scfg->{server} };
	$settings->can('learn')->('portals', $scfg, client());
	return ($settings->can('login_of')->('portals', $scfg))[1];
}
{
	local $SIG{__WARN__} = sub (@) { };    # this redefines functions
	is_deeply(portals({ server => 'nas' }, '0.0.0.0:3260', '[::]:3260', '[fd00::1]:1'),
		['nas:3260', '[fd00::1]:1'], 'wildcard portals stand for the server');
	is_deeply(portals({ server => 'fd00::2' }, '[::]:3260'), ['[fd00::2]:3260'], 'IPv6');
	is_deeply(portals({ server => 'nas', 'holdfast-portals' => 'a,[fd00::1],b:1' }, 'c:2'),
		['a:3260', '[fd00::1]:3260', 'b:1'], 'configured portals');
	refused('a bad portal', qr/invalid portal/, \&portals, { server => 'a' }, 'a/b:1');
	PVE::Storage::Custom::Holdfast::System::put_line("$dir/node-etc/portals.portals", " c,d\ne:1");
	is_deeply(portals({ server => 'nas', 'holdfast-portals' => 'a' }, 'b:2'),
		['c:3260', 'd:3260', 'e:1'], "a node's own portals");
}
{
	my $settings = 'PVE::Storage::Custom::Holdfast::Settings';
	PVE::Storage::Custom::Holdfast::System::put_line("$GIVEN{dir}/node-state/stored",
		'1 nas 3261 - iqn.2026-11.com.example:data 10.0.1.1:3260 [fd00::1]:3260');
	is_deeply([($settings->can('login_of')->('stored', { server => 'nas', port => 3261 }))[0, 1]],
		['iqn.2026-11.com.example:data', ['10.0.1.1:3260', '[fd00::1]:3260']],
		"version 1 of a node's cache");
}

# ---- adding a storage

my $other_fingerprint = join ':', ('00') x 32;
refused('no token', qr/missing option 'holdfast-token'/, \&add, 'one', 'holdfast-token' => undef);
refused('a wrong token', qr/\(unauthorized\)/, \&add, 'one', 'holdfast-token' => 'wrong');
refused('a token from a file with CRLF', qr/\A(?!.*\Q$token\E).*must be one line/s,
	\&add, 'one', 'holdfast-token' => "$token\r");
refused('a password of two lines', qr/'password' must be one line/,
	\&add, 'one', username => 'pve', password => "first\nsecond");
refused('a read token', qr/role provision/, \&add, 'one', 'holdfast-token' => $GIVEN{read_token});
refused('a wrong fingerprint', qr/check the storage's fingerprint/,
	\&add, 'one', fingerprint => $other_fingerprint);
refused('no fingerprint', qr/check the storage's fingerprint/, \&add, 'one', fingerprint => undef);
{
	local $ENV{SSL_CERT_FILE} = "$dir/state/api/certificate.pem";
	refused('a wrong fingerprint of a trusted certificate', qr/check the storage's fingerprint/,
		\&add, 'one', server => 'localhost', fingerprint => $other_fingerprint);
	add('trusted', server => 'localhost', fingerprint => undef);
	ok(pve('storage_info')->{trusted}{active}, 'a trusted certificate needs no fingerprint');
	$api->delete({ storage => 'trusted' });
}
refused('half of CHAP', qr/both 'username' and 'password'/, \&add, 'one', username => 'pve');
refused('a long ID', qr/set 'holdfast-prefix'/, \&add, 'a' x 25);
is_deeply([glob "$dir/priv/*"], [], 'no secret is left');

{
	my $put = \&PVE::Storage::Custom::Holdfast::System::put_line;
	$put->("$dir/priv/files.token", $token);
	$put->("$dir/priv/files.pw", 'from a file');
	add('files', username => 'pve', 'holdfast-token' => undef);
	is($CALLED{log_in}[2]{password}, 'from a file', 'the secrets need no command line');
	$api->delete({ storage => 'files' });
}

add('one', username => 'pve', password => 'a secret of CHAP');
is_deeply($CALLED{log_in}[2], { username => 'pve', password => 'a secret of CHAP' },
	'the login has CHAP');
unlike(text_of("$dir/storage.cfg"), qr/\Q$token\E|a secret/, 'storage.cfg has no secret');
is((stat "$dir/priv/one.token")[2] & oct 777, oct 600, "the token's file is private");
$api->update({ storage => 'one', password => 'another secret' });
refused('a bad token does not replace the good one', qr/must be one line/,
	sub { $api->update({ storage => 'one', 'holdfast-token' => "$token\r" }) });
{
	local *PVE::Tools::run_command = sub ($command, @) { die "'@$command': got timeout\n" };
	refused("an error does not quote a program's arguments", qr/\Aiscsiadm (?!.*secret)/s,
		\&PVE::Storage::Custom::Holdfast::System::run, iscsiadm => 'secret');
}
is_deeply([@{ pve('storage_info')->{one} }{qw(active shared total used avail)}],
	[1, 1, 256 * $MIB, 0, 256 * $MIB], 'the status has the quota');
is($CALLED{log_in}[2]{password}, 'another secret', 'a new password is used with the old token');
refused("the disks of another storage, through $_", qr/storage 'one' has the same prefix/,
	\&add, 'two', server => $_, 'holdfast-prefix' => 'one') for '127.0.0.1', 'localhost';
add('two', 'holdfast-prefix' => 'one.two');
refused('also under its ID', qr/storage 'two' has the same prefix/, \&add, 'one.two');
ok(!$CALLED{log_in}[2], 'a storage without CHAP');

# ---- volumes

my $disk = 'one:vm-100-disk-0';
is(pve(vdisk_alloc => 'one', 100, 'raw', undef, 1025), $disk, 'the first name');
is(scalar pve(volume_size_info => $disk), $MIB + 4096, 'sizes are rounded up');
for my $version (12, 15) {
	local $SIG{__WARN__} = sub (@) { };    # in Proxmox, this redefines a constant
	local *PVE::Storage::APIVER = sub (@) { $version };
	my $before = join '', map { text_of($_) } "$dir/storage.cfg", glob "$dir/priv/*";
	for my $case (
		['holdfast-token' => 'wrong', qr/unauthorized/],
		['holdfast-token' => $GIVEN{read_token}, qr/role provision/],
		['holdfast-token' => $GIVEN{other_token}, qr/vm-100-disk-0 would be out of reach/],
		[fingerprint => $other_fingerprint, qr/check the storage's fingerprint/],
		[port => 1, qr/cannot reach/],
		[password => 'a wrong secret', qr/refuses it with status 0201h/],
		[username => 'another', qr/refuses it with status 0201h/],
		['holdfast-portals' => '127.0.0.1:1', qr/cannot log in/],
	) {
		my ($key, $value, $pattern) = @$case;
		refused("a bad $key", $pattern,
			sub { $api->update({ storage => 'one', $key => $value }) });
	}
	is(join('', map { text_of($_) } "$dir/storage.cfg", glob "$dir/priv/*"), $before,
		'replaces no setting');
}
$api->update({ storage => 'one', 'holdfast-token' => $token });
is(pve(vdisk_alloc => 'one', 100, 'raw', undef, 1024), 'one:vm-100-disk-1', 'the next name');
is(pve(vdisk_alloc => 'two', 100, 'raw', undef, 1024), 'two:vm-100-disk-0', 'another storage');
my $state = 'vm-1000-state-Before_Up-1';
is(pve(vdisk_alloc => 'one', 1000, 'raw', $state, 1024), "one:$state", 'a given name');
refused('the same name and size again', qr/already exists/,
	\&pve, vdisk_alloc => 'one', 1000, 'raw', $state, 1024);
refused("another machine's name", qr/illegal name/,
	\&pve, vdisk_alloc => 'one', 100, 'raw', $state, 4);
refused('a long name', qr/at most 64/,
	\&pve, vdisk_alloc => 'one', 1, 'raw', 'vm-1-' . 'x' x 58, 4);
my @long = map { pve(vdisk_alloc => 'one', 123456789, 'raw', "vm-123456789-state-$_", 4) }
  'x' x 50 . 'a', 'x' x 50 . 'b';
like($_, qr/\Aone:vm-123456789-state-x+-\w{8}\z/, 'saved memory gets a shorter name') for @long;
pve(vdisk_free => $_) for @long;
refused('qcow2', qr/unsupported format/, \&pve, vdisk_alloc => 'one', 100, 'qcow2', undef, 1024);
refused('over the quota', qr/\(quota\)/,
	\&pve, vdisk_alloc => 'one', 100, 'raw', undef, 256 * 1024);
is(volumes('one'), "$disk one:vm-100-disk-1 one:$state",
	"the list has only this storage's volumes");
is(volumes('one', 100), "$disk one:vm-100-disk-1", 'the list of a machine');
is(volumes('one', undef, [$disk]), $disk, 'the list of given volumes');
is_deeply([pve(path => $disk)], ['/dev/holdfast/one/vm-100-disk-0', 100, 'images'], 'the path');
refused('a missing volume', qr/does not exist/, \&pve, volume_size_info => 'one:vm-1-cloudinit');

pve(volume_resize => $disk, 2 * $MIB + 1024, 0);
is(scalar pve(volume_size_info => $disk), 2 * $MIB + 4096, 'it grows');
refused('it does not shrink', qr/\AHoldfast: /, \&pve, volume_resize => $disk, $MIB, 0);
refused("a snapshot's size", qr/cannot be resized/,
	\&pve, volume_resize => $disk, 3 * $MIB, 0, 's1');
is(pve(rename_volume => 'one:vm-100-disk-1', 101), 'one:vm-101-disk-0',
	'it moves to another machine');
refused('to a name that is taken', qr/\(exists\)/,
	\&pve, rename_volume => 'one:vm-101-disk-0', 100, 'vm-100-disk-0');

# ---- snapshots, templates and clones

pve(volume_snapshot => $disk, 'Before_1');
refused('the same snapshot again', qr/already/, \&pve, volume_snapshot => $disk, 'Before_1');
refused('a missing snapshot', qr/has no snapshot/, \&pve, volume_snapshot_rollback => $disk, 's2');
pve(volume_resize => $disk, 4 * $MIB, 0);
pve(volume_snapshot_rollback => $disk, 'Before_1');
is(scalar pve(volume_size_info => $disk), 2 * $MIB + 4096, 'a rollback undoes a resize');
pve(volume_resize => $disk, 3 * $MIB, 0);
for my $snapname (qw(auto-daily __migration__)) {
	pve($_ => $disk, $snapname) for qw(volume_snapshot volume_snapshot_rollback);
	ok(attached_naa($disk, $snapname), "a snapshot named $snapname");
	pve(volume_snapshot_delete => $disk, $snapname);
}
pve(volume_resize => $disk, 4 * $MIB, 0);
is(pve(vdisk_clone => $disk, 102, 'Before_1'), 'one:vm-102-disk-0', 'a clone of a snapshot');
is(scalar pve(volume_size_info => 'one:vm-102-disk-0'), 2 * $MIB + 4096, 'with its size');

# Proxmox reads a snapshot through a view.
my $luns = lun_count();
my $view = attached_naa($disk, 'Before_1');
isnt($view, attached_naa($disk), 'a view is not its disk');
is(attached_naa($disk, 'Before_1'), $view, 'nodes share it');
client()->call(DELETE => [qw(disks one.vm-100-disk-0 snapshots Before_1)]);
pve(volume_snapshot => $disk, 'Before_1');
isnt(attached_naa($disk, 'Before_1'), $view, 'a new snapshot of that name has a new view');
pve(volume_snapshot_delete => $disk, 'Before_1');
is(lun_count(), $luns, 'the view goes with its snapshot');
refused('it is gone', qr/has no snapshot/, \&pve, volume_snapshot_rollback => $disk, 'Before_1');

my $base = 'one:base-100-disk-0';
refused('a clone of a disk', qr/only a template/, \&pve, vdisk_clone => $disk, 103);
is(pve(vdisk_create_base => $disk), $base, 'a template');
refused('a template of it', qr/template already/, \&pve, vdisk_create_base => $base);
is(pve(vdisk_clone => $base, 103), 'one:vm-103-disk-0', 'its clone');
pve(vdisk_free => 'one:vm-103-disk-0');
client()->call(DELETE => [qw(disks one.base-100-disk-0 snapshots holdfast.base)]);
is(pve(vdisk_clone => $base, 103), 'one:vm-103-disk-0', 'without its snapshot, as after a restore');
is(join('', map { pve(volume_has_feature => @$_) } [clone => $base], [clone => $disk],
	[clone => $disk, 's1'], [snapshot => $disk], [snapshot => $base], [replicate => $disk]),
	'101100', 'features');

# ---- removal

{
	# The name gets another disk while the request is on its way.
	my $request = \&HTTP::Tiny::request;
	my $lun = [qw(disks one.vm-102-disk-0)];
	local $SIG{__WARN__} = sub (@) { };    # this redefines a function
	local *HTTP::Tiny::request = sub ($http, $method, @more) {
		if ($method eq 'DELETE') {
			local *HTTP::Tiny::request = $request;
			client()->call(DELETE => $lun);
			client()->call(PUT => $lun, { size => $MIB });
		}
		return $http->$request($method, @more);
	};
	pve(vdisk_free => 'one:vm-102-disk-0');
}
is(volumes('one', 102), 'one:vm-102-disk-0', 'a delayed deletion spares a newer disk');

pve(volume_snapshot => $_, 's1') for 'one:vm-102-disk-0', 'one:vm-103-disk-0';
attached_naa('one:vm-102-disk-0', 's1');
$view = attached_naa('one:vm-103-disk-0', 's1');
pve(vdisk_free => 'one:vm-102-disk-0');
is(attached_naa('one:vm-103-disk-0', 's1'), $view, "a deletion spares another disk's view");

pve(vdisk_free => $_) for $base, $base;
is(scalar pve(volume_size_info => 'one:vm-103-disk-0'), 4 * $MIB, 'a clone outlives its template');
pve(vdisk_free => $_) for split ' ', volumes('one');
is(volumes('two'), 'two:vm-100-disk-0', 'the other storage has kept its volume');
pve(vdisk_free => 'two:vm-100-disk-0');
is(lun_count(), 0, 'no LUN is left');
$api->delete({ storage => $_ }) for qw(one two);
is_deeply([glob "$dir/priv/*"], [], 'and no secret');

done_testing();
