#!/usr/bin/perl -T
# SPDX-License-Identifier: Apache-2.0
# The life cycle of disks, again and again under the same names, on a node with two paths.
#
#	rounds.t STORAGE ROUNDS [outage]	outage: a path may fail meanwhile
use v5.36;

use Cwd qw(realpath);
use Fcntl qw(O_RDWR SEEK_END SEEK_SET);
use IO::Handle;
use PVE::Storage;
use Test::More;

my ($storeid, $rounds, $outage) = map { /\A(\w+)\z/ } @ARGV;
my $MIB = 1 << 20;

local $ENV{PATH} = '/usr/sbin:/usr/bin:/sbin:/bin';
local $SIG{__WARN__} = sub ($text) { $outage ? diag("warning: $text") : fail("warning: $text") };

sub pve ($function, @arguments) {
	return scalar PVE::Storage->can($function)->(PVE::Storage::config(), @arguments);
}

sub open_volume (@volume) {
	my $path = pve(path => @volume);
	sysopen(my $handle, $path, O_RDWR) or die "cannot open $path: $!\n";
	return $handle;
}

# Returns $size bytes that no other disk or round has.
sub pattern ($text, $size) {
	return sprintf('%-63s|', $text) x ($size / 64);
}

sub put ($handle, $data) {
	sysseek($handle, 0, SEEK_SET);
	die "cannot write: $!\n" if syswrite($handle, $data) != length $data || !$handle->sync;
	return;
}

# Checks the whole disk, including its size. It reads from the target, not from the page cache.
sub has ($name, $handle, $expected) {
	my $BLKFLSBUF = 0x1261;
	ioctl($handle, $BLKFLSBUF, 0) or die "cannot drop the cache: $!\n";
	my $size = sysseek($handle, 0, SEEK_END);
	sysseek($handle, 0, SEEK_SET);
	sysread($handle, my $data, $size) // die "cannot read: $!\n";
	return ok($data eq $expected, $name) || diag("$size bytes, from " . unpack('H64', $data));
}

sub devices () {
	return [map { glob } qw(/sys/block/sd* /sys/block/dm-* /sys/class/scsi_device/*
	  /dev/holdfast/*/* /dev/mapper/* /run/holdfast-proxmox/*3*)];
}

sub path_count ($volid) {
	my ($map) = realpath(pve(path => $volid)) =~ m{\A/dev/(dm-\d+)\z} or return 0;
	return scalar(() = glob "/sys/block/$map/slaves/*");
}

# Most rounds clone a snapshot. Every fifth and the last also roll back, and clone a template.
sub round ($round, $bystander) {
	my $first = pattern("round $round, first", $MIB);
	my $later = pattern("round $round, later", $MIB);
	my $of_clone = pattern("round $round, clone", $MIB);

	my $disk = pve(vdisk_alloc => $storeid, 100, 'raw', undef, 1024);
	is($disk, "$storeid:vm-100-disk-0", 'the same name');
	pve(activate_volumes => [$disk]);
	cmp_ok(path_count($disk), '>=', $outage ? 1 : 2, 'a map with its paths');
	my $handle = open_volume($disk);
	has('a new disk is empty', $handle, "\0" x $MIB);
	put($handle, $first);
	pve(volume_snapshot => $disk, 's1');
	put($handle, $later);

	my $clone = pve(vdisk_clone => $disk, 101, 's1');
	is($clone, "$storeid:vm-101-disk-0", 'the same name for the clone');
	pve(activate_volumes => [$clone]);
	my $clone_handle = open_volume($clone);
	has('the clone has the data of the snapshot', $clone_handle, $first);
	put($clone_handle, $of_clone);

	pve(volume_resize => $disk, 2 * $MIB, 1);
	has('the open disk has grown, and has only its own writes', $handle, $later . "\0" x $MIB);
	has('the clone has only its own writes', $clone_handle, $of_clone);
	close $_ for $handle, $clone_handle;
	pve(deactivate_volumes => [$disk, $clone]);
	is_deeply(devices(), $bystander, 'no device is left');
	pve(vdisk_free => $clone);

	my @volumes = $round % 5 && $round < $rounds ? $disk : template_round($disk, $first);
	pve(vdisk_free => $_) for @volumes;
	return;
}

# Returns the volumes that are left.
sub template_round ($disk, $expected) {
	pve(activate_volumes => [$disk], 's1');
	has('an active snapshot', open_volume($disk, 's1'), $expected);
	pve(volume_snapshot_rollback => $disk, 's1');
	pve(volume_snapshot_delete => $disk, 's1');
	my $base = pve(vdisk_create_base => $disk);
	my $clone = pve(vdisk_clone => $base, 101);
	my $is_linked = $clone =~ m{/};
	pve(vdisk_free => $base) if !$is_linked;
	pve(activate_volumes => [$clone]);
	has('the clone of a template that was rolled back', open_volume($clone), $expected);

	# It stays active: Proxmox also deletes active volumes.
	return $is_linked ? ($clone, $base) : $clone;
}

# A machine that runs all the time.
my $other = pve(vdisk_alloc => $storeid, 900, 'raw', undef, 1024);
pve(activate_volumes => [$other]);
my $other_handle = open_volume($other);
put($other_handle, pattern('bystander', $MIB));
my $before = devices();

for my $round (1 .. $rounds) {
	note("round $round");
	round($round, $before);
	has('another disk is unchanged', $other_handle, pattern('bystander', $MIB));
	BAIL_OUT("round $round has failed") if !Test::More->builder->is_passing;
}

close $other_handle;
pve(vdisk_free => $other);
is_deeply(devices(), ['/dev/mapper/control'], 'in the end there is no device');
done_testing();
