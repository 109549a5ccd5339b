# SPDX-License-Identifier: Apache-2.0
# A stand-in for Proxmox's module of this name (tests/proxmox/README.md): it calls the plugin.
package PVE::Storage;

use v5.36;

use JSON qw(decode_json encode_json);
use PVE::Storage::Custom::HoldfastPlugin;
use PVE::Storage::Plugin;
use PVE::Tools;

our $CONFIG_FILE = '/etc/pve/storage.cfg';

sub APIVER (@) { return 15 }

PVE::Storage::Custom::HoldfastPlugin->register;

# The file is JSON here. Its values stay tainted, which is stricter than Proxmox.
sub config () {
	open(my $handle, '<', $CONFIG_FILE) or return { ids => {} };
	my $text = readline $handle;
	close $handle;
	my $cfg = decode_json($text);
	for my $scfg (values $cfg->{ids}->%*) {
		$_ .= substr($text, 0, 0) for values %$scfg;
		$scfg->{shared} = 1
		  if grep { $_ eq $scfg->{type} } @PVE::Storage::Plugin::SHARED_STORAGE;
	}
	return $cfg;
}

sub write_config ($cfg) {
	return PVE::Tools::file_set_contents($CONFIG_FILE, encode_json($cfg), oct 640);
}

# Returns plugin, storage ID, configuration and volume name for STORAGE or STORAGE:VOLUME.
my sub resolve ($cfg, $volid) {
	my ($id, $name) = $volid =~ /\A([\w.-]+)(?::(.+))?\z/ or die "cannot parse '$volid'\n";
	my $scfg = $cfg->{ids}{$id} // die "storage '$id' does not exist\n";
	return (PVE::Storage::Plugin->lookup($scfg->{type}), $id, $scfg, $name);
}

my sub activated ($cfg, $volid, $cache = {}) {
	my ($plugin, $id, $scfg, $name) = resolve($cfg, $volid);
	$plugin->activate_storage($id, $scfg, $cache);
	return ($plugin, $id, $scfg, $name);
}

# For the methods that begin with these three arguments, and get no active storage.
my sub on_volume ($method, $cfg, $volid, @arguments) {
	my ($plugin, $id, $scfg, $name) = resolve($cfg, $volid);
	return $plugin->$method($scfg, $id, $name, @arguments);
}

sub volume_size_info (@arguments) { return on_volume(volume_size_info => @arguments) }
sub volume_resize (@arguments) { return on_volume(volume_resize => @arguments) }
sub volume_snapshot (@arguments) { return on_volume(volume_snapshot => @arguments) }
sub volume_snapshot_delete (@arguments) { return on_volume(volume_snapshot_delete => @arguments) }

sub volume_snapshot_rollback (@arguments) {
	on_volume(volume_rollback_is_possible => @arguments);
	return on_volume(volume_snapshot_rollback => @arguments);
}

sub volume_has_feature ($cfg, $feature, $volid, $snapname = undef) {
	my ($plugin, $id, $scfg, $name) = resolve($cfg, $volid);
	return $plugin->volume_has_feature($scfg, $feature, $id, $name, $snapname, undef, undef);
}

sub path ($cfg, $volid, $snapname = undef) {
	my ($plugin, $id, $scfg, $name) = resolve($cfg, $volid);
	return $plugin->path($scfg, $name, $id, $snapname);
}

sub activate_storage ($cfg, $storeid) {
	activated($cfg, $storeid);
	return;
}

sub storage_info ($cfg) {
	my %info;
	for my $storeid (keys $cfg->{ids}->%*) {
		my ($plugin, $id, $scfg) = activated($cfg, $storeid, my $cache = {});
		$info{$id}->@{qw(total avail used active)} = $plugin->status($id, $scfg, $cache);
		$info{$id}{shared} = $scfg->{shared};
	}
	return \%info;
}

sub activate_volumes ($cfg, $volids, $snapname = undef) {
	for my $volid (@$volids) {
		my ($plugin, $id, $scfg, $name) = activated($cfg, $volid);
		$plugin->activate_volume($id, $scfg, $name, $snapname, {}, undef);
	}
	return;
}

sub deactivate_volumes ($cfg, $volids, $snapname = undef) {
	for my $volid (@$volids) {
		my ($plugin, $id, $scfg, $name) = resolve($cfg, $volid);
		$plugin->deactivate_volume($id, $scfg, $name, $snapname, {});
	}
	return;
}

sub vdisk_alloc ($cfg, $storeid, $vmid, $format, $name, $kib) {
	my ($plugin, $id, $scfg) = activated($cfg, $storeid);
	return "$id:" . $plugin->alloc_image($id, $scfg, $vmid, $format, $name, $kib);
}

sub vdisk_free ($cfg, $volid) {
	my ($plugin, $id, $scfg, $name) = activated($cfg, $volid);
	my $own = ($plugin->parse_volname($name))[1];
	for my $image ($own =~ /\Abase-/ ? $plugin->list_images($id, $scfg)->@* : ()) {
		my $base = ($plugin->parse_volname($image->{volid} =~ s/\A.*?://r))[3];
		die "base volume '$name' is still in use by linked clones\n"
		  if ($base // '') eq $own;
	}
	my $worker = $plugin->free_image($id, $scfg, $name, ($plugin->parse_volname($name))[5, 6]);
	$worker->() if $worker;
	return;
}

sub vdisk_list ($cfg, $storeid, $vmid = undef, $volids = undef) {
	my ($plugin, $id, $scfg) = activated($cfg, $storeid);
	return { $id => $plugin->list_images($id, $scfg, $vmid, $volids, {}) };
}

sub vdisk_clone ($cfg, $volid, $vmid, $snapname = undef) {
	my ($plugin, $id, $scfg, $name) = activated($cfg, $volid);
	return "$id:" . $plugin->clone_image($scfg, $id, $name, $vmid, $snapname);
}

sub vdisk_create_base ($cfg, $volid) {
	my ($plugin, $id, $scfg, $name) = activated($cfg, $volid);
	return "$id:" . $plugin->create_base($id, $scfg, $name);
}

sub rename_volume ($cfg, $volid, $vmid, $new_name = undef) {
	my ($plugin, $id, $scfg, $name) = activated($cfg, $volid);
	return $plugin->rename_volume($scfg, $id, $name, $vmid, $new_name);
}

1;
