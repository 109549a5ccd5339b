#!/usr/bin/perl -T
# SPDX-License-Identifier: Apache-2.0
# The guards of Devices.pm, on a directory that imitates /sys and /dev of a node with one session.
# tests/cluster/proxmox.sh has real devices, and multipath maps.
#
#	devices.t DIRECTORY
use v5.36;

use Cwd qw(realpath);
use File::Basename qw(basename dirname);
use File::Path qw(make_path remove_tree);
use PVE::Storage::Custom::Holdfast::System qw(read_line write_line $RUN_DIR);
use Test::More;

my $root;

BEGIN {
	($root) = (realpath($ARGV[0]) . '/node') =~ /\A(.*)\z/s;
	$PVE::Storage::Custom::Holdfast::Devices::ROOT = $root;
}
use PVE::Storage::Custom::Holdfast::Devices qw(attach detach link_path tidy);

my $scsi = "$root/sys/bus/scsi/devices";
my $link = link_path('vms', 'vm-100-disk-0');
my %served;    # NAA by LUN number
my @commands;

sub put ($file, $line) {
	make_path(dirname($file));
	return write_line($file, $line);
}

# Each device is a file that contains its NAA.
sub add_device ($lun) {
	my $naa = $served{$lun} // return;
	my $name = 'sd' . $lun =~ tr/0-9/a-j/r;
	put("$scsi/1:0:0:$lun/wwid", "naa.$naa");
	make_path("$scsi/1:0:0:$lun/block/$name", "$root/dev/disk/by-id");
	put("$root/sys/block/$name/size", 8);
	put("$root/dev/$name", $naa);
	symlink("$root/dev/$name", "$root/dev/disk/by-id/scsi-3$naa");
	return;
}

sub kernel_write ($file, $line) {
	return add_device($line =~ /(\d+)\z/) if $file =~ m{/scan\z};
	return write_line($file, $line) if $file !~ m{/delete\z};
	my ($naa) = read_line(dirname($file) . '/wwid') =~ /(\w+)\z/;
	remove_tree(dirname($file), "$root/dev/disk/by-id/scsi-3$naa");
	return;
}

sub disk ($lun, $naa) {
	return { target => 'iqn', lun => $lun, naa => $naa, size => 4096 };
}

sub devices () {
	return join ' ', map { basename($_) } map { glob } "$scsi/*", "$RUN_DIR/*3*";
}

sub refused ($name, $pattern, $function, @arguments) {
	return like(eval { $function->(@arguments); 'it succeeded' } // $@, $pattern, $name);
}

sub open_volume () {
	open(my $handle, '<', $link) or die "cannot open $link: $!\n";
	return $handle;
}

local $SIG{__WARN__} = sub ($text) { fail("warning: $text") };
local *PVE::Storage::Custom::Holdfast::Devices::write_line = \&kernel_write;
local *PVE::Storage::Custom::Holdfast::Devices::run = sub (@command) { push @commands, "@command" };
local *PVE::Storage::Custom::Holdfast::Devices::sessions =
  sub (@) { return { host => 1, portal => 'portal', up => 1 } };
$RUN_DIR = "$root/run";

%served = (1 => 'aa', 2 => 'bb', 16384 + 300 => 'cc');
refused('another disk at the number', qr/has the WWID 3aa/, \&attach, $link, disk(1, 'bb'));
refused('no disk at the number', qr/is not visible/, \&attach, $link, disk(7, 'bb'));
is(devices(), '', 'a failure leaves nothing');

attach($link, disk(1, 'aa'));
is(read_line($link), 'aa', 'the link leads to the disk');
attach($link, disk(300, 'cc'));
is(read_line($link), 'cc', 'and then to a new disk of that name');
is(devices(), '1:0:0:16684 3cc', 'the old one is gone');

my $handle = open_volume();
refused('an open disk stays', qr/is in use/, \&detach, $link);
refused('also when its name is used again', qr/is in use/, \&attach, $link, disk(2, 'bb'));
close $handle;

my $renamed = link_path('vms', 'vm-101-disk-0');
attach($renamed, disk(300, 'cc'));
detach($renamed);
is(read_line($link), 'cc', 'a disk stays while it has another link');
tidy([{ link => $link, naa => 'aa', disk => 0, deleted => 1 }]);
is(read_line($link), 'cc', 'old news does not remove a newer disk');
tidy([{ link => $link, naa => 'cc', disk => 0, deleted => 1 }]);
is(devices(), '', 'the device of a deleted disk is removed');

add_device(2);
refused("the administrator's device", qr/has not added/, \&attach, $link, disk(2, 'dd'));
is(devices(), '1:0:0:2', 'stays');
remove_tree("$scsi/1:0:0:2");

# A backup or a resize activates the disks of a running machine again.
attach($link, disk(1, 'aa'));
$handle = open_volume();
put("$root/sbin/multipathd", '');
chmod oct 755, "$root/sbin/multipathd";
@commands = ();
attach($link, disk(1, 'aa'));
is("@commands", '', 'a disk in use keeps its path when multipath-tools is installed');
refused('and is not removed', qr/is in use/, \&detach, $link);
close $handle;
detach($link);
is(devices(), '', 'until it is closed');

local $PVE::Storage::Custom::Holdfast::Devices::TIMEOUT = 0;
refused('the next start wants a map', qr/has not made a map/, \&attach, $link, disk(1, 'aa'));
is(devices(), '', 'and leaves nothing without one');

done_testing();
