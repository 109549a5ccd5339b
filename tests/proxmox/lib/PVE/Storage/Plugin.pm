# SPDX-License-Identifier: Apache-2.0
# A stand-in for Proxmox's module of this name (tests/proxmox/README.md): the plugins' base class.
package PVE::Storage::Plugin;

use v5.36;

our @SHARED_STORAGE;

# The properties that Proxmox defines and the plugin may use. It must not define them again.
my @COMMON =
  qw(bwlimit content disable fingerprint format nodes password port server shared username);
my %plugins;

sub register ($plugin) {
	my %defined = map { $_ => 1 } @COMMON;
	$defined{$_}++ && die "duplicate property '$_'\n" for keys $plugin->properties->%*;
	$defined{$_} || die "undefined property '$_'\n" for keys $plugin->options->%*;
	$plugins{ $plugin->type } = $plugin;
	return;
}

sub lookup ($class, $type) {
	return $plugins{$type} // die "unknown section type '$type'\n";
}

# The lowest number that neither a disk nor a template of the machine has.
sub find_free_diskname ($class, $storeid, $scfg, $vmid, @) {
	my %taken = map { $_->{volid} =~ /-$vmid-disk-(\d+)/ ? ($1 => 1) : () }
	  $class->list_images($storeid, $scfg, $vmid)->@*;
	my $number = 0;
	$number++ while $taken{$number};
	return "vm-$vmid-disk-$number";
}

1;
