# SPDX-License-Identifier: Apache-2.0
# The storage type "holdfast" of Proxmox VE: a LUN for each virtual disk (docs/proxmox.md).
#
# The volume vm-100-disk-0 is the LUN PREFIX.vm-100-disk-0: LUN names are unique on a server.
# Proxmox fixes the methods' names and arguments, and adds new ones: hence each final "@".
package PVE::Storage::Custom::HoldfastPlugin;

use v5.36;

use parent qw(PVE::Storage::Plugin);

use Digest::SHA qw(sha256_hex);
use File::Path qw(make_path);
use List::Util qw(any max min uniq);
use PVE::Storage::Custom::Holdfast::Client;
use PVE::Storage::Custom::Holdfast::Devices qw(active attach detach link_path tidy);
use PVE::Storage::Custom::Holdfast::Sessions qw(log_in);
use PVE::Storage::Custom::Holdfast::System qw(read_line);
use PVE::Tools;

our $SECRET_DIR = '/etc/pve/priv/storage';

# The sensitive properties, and the endings of their files.
my %SECRETS = ('holdfast-token' => 'token', password => 'pw');

# The snapshot from which a template is cloned. Proxmox's snapshot names have no dot.
my $BASE_SNAPSHOT = 'holdfast.base';

my $VOLUME = qr/(vm|base)-([1-9]\d*)-[\w-]+/a;
my $HOST = qr/[\w.-]+|\[[\w:.%]+\]/a;

# Otherwise Proxmox would lock per node, and copy and then delete the disks of a migrating machine.
push @PVE::Storage::Plugin::SHARED_STORAGE, 'holdfast';

# ---- definition

# Proxmox warns of any version but its own. Before 11, it would write the token to storage.cfg.
sub api ($class, @) {
	return max(11, min(15, PVE::Storage->APIVER));
}

sub type ($class, @) {
	return 'holdfast';
}

sub plugindata ($class, @) {
	return {
		content => [{ images => 1, rootdir => 1 }, { images => 1 }],
		format => [{ raw => 1 }, 'raw'],
		'sensitive-properties' => { map { $_ => 1 } keys %SECRETS },
	};
}

# All plugins share one name space, and a duplicate would keep Proxmox from starting.
sub properties ($class, @) {
	return {
		'holdfast-token' => {
			description => "Token for Holdfast's API, from 'holdfast token create'.",
			type => 'string',
			maxLength => 256,
		},
		'holdfast-prefix' => {
			description => 'First part of the LUN names. Default: the storage ID.',
			type => 'string',
			pattern => '[A-Za-z0-9][A-Za-z0-9._-]{0,23}',
		},
		'holdfast-gateways' => {
			description => "Other gateways of the same cluster, for when 'server' is down.",
			type => 'string',
			format => 'pve-storage-server-list',
		},
		'holdfast-portals' => {
			description => 'List of iSCSI portals. Default: all of the target.',
			type => 'string',
			format => 'pve-storage-portal-dns-list',
		},
	};
}

sub options ($class, @) {
	return {
		server => {},
		'holdfast-prefix' => { optional => 1, fixed => 1 },
		map { $_ => { optional => 1 } }
		  qw(port fingerprint holdfast-token holdfast-gateways holdfast-portals username password),
		qw(nodes disable content format shared bwlimit),
	};
}

# ---- secrets

my sub secret_file ($storeid, $key) {
	return "$SECRET_DIR/$storeid.$SECRETS{$key}";
}

my sub secret ($storeid, $key) {
	my ($value) = read_line(secret_file($storeid, $key)) =~ /\A(.+)\z/
	  or die "storage '$storeid' has no $key; set it with 'pvesm set $storeid --$key'\n";
	return $value;
}

# An undefined value deletes the secret.
my sub store_secrets ($storeid, %values) {
	for my $key (grep { defined $values{$_} } sort keys %SECRETS) {
		die "'$key' must be one line without control characters\n"
		  if $values{$key} !~ /\A[^[:cntrl:]]+\z/a;
	}
	for my $key (grep { exists $values{$_} } keys %SECRETS) {
		my $file = secret_file($storeid, $key);
		if (defined $values{$key}) {
			make_path($SECRET_DIR);
			PVE::Tools::file_set_contents($file, "$values{$key}\n", oct 600);
		} else {
			unlink $file or $!{ENOENT} or die "cannot remove $file: $!\n";
		}
	}
	return;
}

# ---- the server

# Returns $value untainted.
my sub valid ($what, $value, $pattern) {
	my ($checked) = ($value // '') =~ /\A($pattern)\z/
	  or die "invalid $what '" . ($value // '') . "'\n";
	return $checked;
}

my sub client ($storeid, $scfg, $token = secret($storeid, 'holdfast-token')) {
	my ($server, @others) = map { valid('server', $_, qr/[\w.:-]+/a) } $scfg->{server},
	  split /[\s,;]+/, $scfg->{'holdfast-gateways'} // '';
	return PVE::Storage::Custom::Holdfast::Client->new(
		server => $server,
		others => @others ? \@others : undef,
		port => valid('port', $scfg->{port} // 3261, qr/\d+/a),
		fingerprint => $scfg->{fingerprint},
		token => $token,
	);
}

# Adds `server`, the one that has answered.
my sub server_status ($storeid, $scfg, $cache) {
	return $cache->{holdfast}{$storeid} //= do {
		my $client = client($storeid, $scfg);
		+{ $client->call(GET => ['status'])->%*, server => $client->server };
	};
}

my sub lun_name ($storeid, $scfg, $volname) {
	return ($scfg->{'holdfast-prefix'} // $storeid) . ".$volname";
}

# Returns the path of a volume in the API.
my sub resource ($storeid, $scfg, $volname, @more) {
	return ['disks', lun_name($storeid, $scfg, $volname), @more];
}

# Returns the storage's disks as a hash by name, without the prefix.
my sub disks ($storeid, $scfg) {
	my $prefix = lun_name($storeid, $scfg, '');
	my $all = client($storeid, $scfg)->call(GET => ['disks'])->{disks};
	return { map { $_->{name} =~ /\A\Q$prefix\E([\w-]+)\z/a ? ($1 => $_) : () } @$all };
}

my sub disk ($storeid, $scfg, $volname) {
	return client($storeid, $scfg)->find(resource($storeid, $scfg, $volname))
	  // die "volume '$storeid:$volname' does not exist\n";
}

my sub valid_target ($name) {
	return valid('target name', $name, qr/\w[\w.:-]*/a);
}

my sub naa_of ($disk) {
	die "LUN $disk->{name} is $disk->{state}; see 'holdfast lun list' on the server\n"
	  if !defined $disk->{naa};
	return valid('NAA designator', $disk->{naa}, qr/[0-9a-f]+/);
}

my sub valid_disk ($disk, $target = $disk->{target}) {
	return {
		target => valid_target($target),
		lun => valid('LUN number', $disk->{lun}, qr/\d+/a),
		naa => naa_of($disk),
		size => valid('size', $disk->{size}, qr/\d+/a),
	};
}

# The API takes multiples of 4096 bytes, as JSON numbers.
my sub round_up ($bytes) {
	return int(($bytes + 4095) / 4096) * 4096;
}

# ---- the storage

sub on_add_hook ($class, $storeid, $scfg, %sensitive) {
	my $token = $sensitive{'holdfast-token'}
	  // die "missing option 'holdfast-token'; create one with 'holdfast token create'\n";
	die "CHAP needs both 'username' and 'password'\n"
	  if defined $scfg->{username} xor defined $sensitive{password};
	die "the storage ID is too long for LUN names; set 'holdfast-prefix'\n"
	  if length($scfg->{'holdfast-prefix'} // $storeid) > 24;

	my $status = client($storeid, $scfg, $token)->call(GET => ['status']);
	die "the token '$status->{token}' needs the role provision\n"
	  if $status->{role} ne 'provision';
	die "this gateway cannot create disks; run 'holdfast cluster convert' there\n"
	  if $status->{gateways};
	store_secrets($storeid, password => undef, %sensitive);
	return;
}

sub on_update_hook ($class, $storeid, $update, %sensitive) {
	store_secrets($storeid, %sensitive);
	return;
}

sub on_delete_hook ($class, $storeid, $scfg, @) {
	store_secrets($storeid, map { $_ => undef } keys %SECRETS);
	return;
}

# Returns the portals at which a node logs in, as ADDRESS:PORT. $offered has those of the target.
sub portals ($class, $scfg, $offered) {
	my $server = $scfg->{server} =~ /:/ ? "[$scfg->{server}]" : $scfg->{server};
	my @portals = split /[\s,;]+/, $scfg->{'holdfast-portals'} // '';
	@portals = map { s/\A(?:0\.0\.0\.0|\[::\]):/$server:/r } @$offered if !@portals;
	return uniq map { valid('portal', /:\d+\z/ ? $_ : "$_:3260", qr/(?:$HOST):\d+/a) } @portals;
}

sub activate_storage ($class, $storeid, $scfg, $cache = {}, @) {
	my $status = server_status($storeid, $scfg, $cache);
	my $chap = defined $scfg->{username} && {
		username => valid('username', $scfg->{username}, qr/.+/),
		password => secret($storeid, 'password'),
	};
	my @portals = $class->portals({ %$scfg, server => $status->{server} }, $status->{portals});
	log_in(valid_target($status->{target}), \@portals, $chap);
	return 1;
}

# A snapshot has no LUN, so Proxmox reads it through a clone, its view. Nodes share the view, and it
# lasts as long as the snapshot. Without $snapname, returns how the names of a disk's views begin.
my sub view_name ($disk, $snapname = undef) {
	my $hash = sub ($text) { substr(sha256_hex($text), 0, 16) };
	my $start = 'view-' . $hash->(naa_of($disk)) . '-';
	return defined $snapname ? $start . $hash->($snapname) : $start;
}

my sub tidy_devices ($storeid, $scfg, $target) {
	my %active = active($storeid);
	my $disks = %active ? disks($storeid, $scfg) : {};
	my %exists = map { ($_->{naa} // '') => 1 } values %$disks;
	my @volumes;
	for my $name (sort keys %active) {
		my ($volname, $snapname) = split /@/, $name;
		my ($naa, $disk) = ($active{$name}, $disks->{$volname});

		# A server that has just started may not know a disk's NAA yet.
		next if $disk && !defined $disk->{naa};
		$disk &&= $disks->{ view_name($disk, $snapname) } if $snapname;
		next if $disk && $disk->{state} ne 'ready';
		push @volumes, {
			link => link_path($storeid, $name),
			naa => $naa,
			disk => $disk && $disk->{naa} eq $naa && valid_disk($disk, $target),
			deleted => !$exists{$naa},
		};
	}
	tidy(\@volumes);
	return;
}

# pvestatd calls this every 10 s on each node.
sub status ($class, $storeid, $scfg, $cache = {}, @) {
	my $status = server_status($storeid, $scfg, $cache);
	tidy_devices($storeid, $scfg, $status->{target});
	return ($status->@{qw(total free used)}, 1);
}

# ---- volumes

sub parse_volname ($class, $volname, @) {
	my ($name, $kind, $vmid) = $volname =~ /\A($VOLUME)\z/
	  or die "unable to parse Holdfast volume name '$volname'\n";
	return ('images', $name, $vmid, undef, undef, $kind eq 'base', 'raw');
}

sub path ($class, $scfg, $volname, $storeid, $snapname = undef, @) {
	my ($vtype, $name, $vmid) = $class->parse_volname($volname);
	$name .= '@' . valid('snapshot name', $snapname, qr/[\w-]+/a) if $snapname;
	my $path = link_path(valid('storage ID', $storeid, qr/\w[\w.-]*/a), $name);
	return wantarray ? ($path, $vmid, $vtype) : $path;
}

sub list_images ($class, $storeid, $scfg, $vmid = undef, $vollist = undef, @) {
	my $disks = disks($storeid, $scfg);
	my @images;
	for my $name (sort keys %$disks) {
		my (undef, $owner) = $name =~ /\A$VOLUME\z/ or next;
		my $volid = "$storeid:$name";
		next if $vollist ? !any { $_ eq $volid } @$vollist : $vmid && $owner ne $vmid;
		my $size = $disks->{$name}{size};
		push @images, { volid => $volid, vmid => $owner, size => $size, format => 'raw' };
	}
	return \@images;
}

sub volume_size_info ($class, $scfg, $storeid, $volname, @) {
	my $size = 0 + valid('size', disk($storeid, $scfg, $volname)->{size}, qr/\d+/a);
	return wantarray ? ($size, 'raw', 0, undef) : $size;
}

sub volume_has_feature ($class, $scfg, $feature, $storeid, $volname, $snapname = undef, @) {
	my %features = (
		current => [qw(copy rename snapshot sparseinit template)],
		base => [qw(clone copy sparseinit)],
		snapshot => [qw(clone copy)],
	);
	my $is_base = ($class->parse_volname($volname))[5];
	my $kind = $snapname ? 'snapshot' : $is_base ? 'base' : 'current';
	return (any { $_ eq $feature } $features{$kind}->@*) ? 1 : 0;
}

sub alloc_image ($class, $storeid, $scfg, $vmid, $format, $name, $kib, @) {
	die "unsupported format '$format'; Holdfast has only raw disks\n" if $format ne 'raw';
	$name ||= $class->find_free_diskname($storeid, $scfg, $vmid);
	die "illegal name '$name'; it should be 'vm-$vmid-' and then letters, digits, _ or -\n"
	  if $name !~ /\A(?=vm-$vmid-)$VOLUME\z/;
	client($storeid, $scfg)
	  ->create(resource($storeid, $scfg, $name), { size => round_up($kib * 1024) });
	return $name;
}

my sub delete_view ($class, $storeid, $scfg, $volname, $snapname) {
	$class->deactivate_volume($storeid, $scfg, $volname, $snapname);
	my $view = view_name(disk($storeid, $scfg, $volname), $snapname);
	client($storeid, $scfg)->call(DELETE => resource($storeid, $scfg, $view));
	return;
}

my sub deactivate_with_views ($class, $storeid, $scfg, $volname) {
	my %active = active($storeid);
	for my $name (grep { /\A\Q$volname\E(?:@|\z)/ } sort keys %active) {
		$class->deactivate_volume($storeid, $scfg, split /@/, $name);
	}
	return;
}

sub free_image ($class, $storeid, $scfg, $volname, @) {
	deactivate_with_views($class, $storeid, $scfg, $volname);
	my $client = client($storeid, $scfg);
	my $disks = disks($storeid, $scfg);
	my $disk = $disks->{$volname} or return;
	my @views = $disk->{naa} ? grep { index($_, view_name($disk)) == 0 } keys %$disks : ();
	$client->delete_disk($disks->{$_}) for @views, $volname;
	return;
}

sub activate_volume ($class, $storeid, $scfg, $volname, $snapname = undef, @) {
	my $link = $class->path($scfg, $volname, $storeid, $snapname);
	my $disk = disk($storeid, $scfg, $volname);
	if ($snapname) {
		my $view = lun_name($storeid, $scfg, view_name($disk, $snapname));
		my $snapshot = resource($storeid, $scfg, $volname, snapshots => $snapname);
		$disk = client($storeid, $scfg)->call(PUT => [@$snapshot, clones => $view]);
	}
	attach($link, valid_disk($disk));
	return 1;
}

sub deactivate_volume ($class, $storeid, $scfg, $volname, $snapname = undef, @) {
	detach(scalar $class->path($scfg, $volname, $storeid, $snapname));
	return 1;
}

sub volume_resize ($class, $scfg, $storeid, $volname, $bytes, $running = 0, $snapname = undef, @) {
	die "a snapshot cannot be resized\n" if $snapname;
	my $link = $class->path($scfg, $volname, $storeid);
	my $disk = client($storeid, $scfg)
	  ->call(POST => resource($storeid, $scfg, $volname, 'grow'), { size => round_up($bytes) });
	attach($link, valid_disk($disk)) if -l $link;
	return $disk->{size};
}

sub rename_volume ($class, $scfg, $storeid, $volname, $vmid, $name = undef, @) {
	$name ||= $class->find_free_diskname($storeid, $scfg, $vmid);
	$class->parse_volname($name);
	my $naa = naa_of(disk($storeid, $scfg, $volname));
	deactivate_with_views($class, $storeid, $scfg, $volname);
	client($storeid, $scfg)->call(POST => resource($storeid, $scfg, $volname, 'rename'),
		{ name => lun_name($storeid, $scfg, $name), naa => $naa });
	return "$storeid:$name";
}

# ---- snapshots, templates and clones

# A container's file system is mounted on the node, and has data in the node's page cache.
sub volume_snapshot_needs_fsfreeze ($class, @) {
	return 1;
}

sub volume_snapshot ($class, $scfg, $storeid, $volname, $snapname, @) {
	client($storeid, $scfg)
	  ->create(resource($storeid, $scfg, $volname, snapshots => $snapname));

	# A snapshot that was deleted on the server leaves its view, with the old data.
	delete_view($class, $storeid, $scfg, $volname, $snapname);
	return;
}

sub volume_snapshot_delete ($class, $scfg, $storeid, $volname, $snapname, @) {
	delete_view($class, $storeid, $scfg, $volname, $snapname);
	client($storeid, $scfg)
	  ->call(DELETE => resource($storeid, $scfg, $volname, snapshots => $snapname));
	return;
}

# Proxmox asks this for all disks of a machine before it changes the first.
sub volume_rollback_is_possible ($class, $scfg, $storeid, $volname, $snapname, @) {
	my $list = client($storeid, $scfg)
	  ->call(GET => resource($storeid, $scfg, $volname, 'snapshots'));
	die "volume '$storeid:$volname' has no snapshot '$snapname'\n"
	  if !any { $_->{name} eq $snapname && $_->{state} eq 'complete' } $list->{snapshots}->@*;
	return 1;
}

sub volume_snapshot_rollback ($class, $scfg, $storeid, $volname, $snapname, @) {
	$class->deactivate_volume($storeid, $scfg, $volname);
	client($storeid, $scfg)
	  ->call(POST => resource($storeid, $scfg, $volname, snapshots => $snapname, 'rollback'));
	return;
}

sub create_base ($class, $storeid, $scfg, $volname, @) {
	my (undef, $name, $vmid, undef, undef, $is_base) = $class->parse_volname($volname);
	die "volume '$storeid:$volname' is a template already\n" if $is_base;
	my $base = $name =~ s/\Avm-/base-/r;
	my $client = client($storeid, $scfg);
	my $snapshot = resource($storeid, $scfg, $name, snapshots => $BASE_SNAPSHOT);

	# The rename comes last, so each template has its snapshot. A failed attempt leaves one.
	$class->deactivate_volume($storeid, $scfg, $name);
	$client->call(DELETE => $snapshot);
	$client->create($snapshot);
	$class->rename_volume($scfg, $storeid, $name, $vmid, $base);
	return $base;
}

# A clone does not depend on its origin, so its name does not mention it.
sub clone_image ($class, $scfg, $storeid, $volname, $vmid, $snapname = undef, @) {
	my $is_base = ($class->parse_volname($volname))[5];
	die "only a template or a snapshot can be cloned\n" if !$is_base && !$snapname;
	my $name = $class->find_free_diskname($storeid, $scfg, $vmid);
	my $source = resource($storeid, $scfg, $volname, snapshots => $snapname || $BASE_SNAPSHOT);
	client($storeid, $scfg)->create([@$source, clones => lun_name($storeid, $scfg, $name)]);
	return $name;
}

1;
