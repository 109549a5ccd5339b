# SPDX-License-Identifier: Apache-2.0
# A stand-in for Proxmox's module of this name (tests/proxmox/README.md): it changes storage.cfg.
package PVE::API2::Storage::Config;

use v5.36;

use PVE::Storage;

# Checks the options, and moves the sensitive ones from %$options to the result.
my sub take_sensitive ($plugin, $options) {
	$plugin->options->{$_} || die "unexpected property '$_'\n" for keys %$options;
	my $sensitive = $plugin->plugindata->{'sensitive-properties'};
	my @keys = grep { $sensitive->{$_} } keys %$options;
	return delete $options->%{@keys};
}

sub create ($class, $parameters) {
	my %scfg = %$parameters;
	my ($id, $type) = delete @scfg{qw(storage type)};
	my $plugin = PVE::Storage::Plugin->lookup($type);
	my %sensitive = take_sensitive($plugin, \%scfg);
	my $cfg = PVE::Storage::config();
	$cfg->{ids}{$id} = { %scfg, type => $type };
	$plugin->on_add_hook($id, $cfg->{ids}{$id}, %sensitive);
	if (!eval { PVE::Storage::activate_storage($cfg, $id); 1 }) {
		my $error = $@;
		$plugin->on_delete_hook($id, $cfg->{ids}{$id});
		die $error;
	}
	return PVE::Storage::write_config($cfg);
}

sub update ($class, $parameters) {
	my %update = %$parameters;
	my $id = delete $update{storage};
	my $cfg = PVE::Storage::config();
	my $plugin = PVE::Storage::Plugin->lookup($cfg->{ids}{$id}{type});
	my %sensitive = take_sensitive($plugin, \%update);
	if ($plugin->api < 13) {
		$plugin->on_update_hook($id, \%update, %sensitive);
	} else {
		$plugin->on_update_hook_full($id, $cfg->{ids}{$id}, \%update, undef, \%sensitive);
	}
	$cfg->{ids}{$id}->@{ keys %update } = values %update;
	return PVE::Storage::write_config($cfg);
}

sub delete ($class, $parameters) {    ## no critic (ProhibitBuiltinHomonyms)
	my $cfg = PVE::Storage::config();
	my $scfg = delete $cfg->{ids}{ $parameters->{storage} };
	PVE::Storage::Plugin->lookup($scfg->{type})->on_delete_hook($parameters->{storage}, $scfg);
	return PVE::Storage::write_config($cfg);
}

1;
