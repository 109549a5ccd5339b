# SPDX-License-Identifier: Apache-2.0
# A client of Holdfast's API (conf/api/openapi.yaml). Every failure is an exception with a message
# for the administrator.
package PVE::Storage::Custom::Holdfast::Client;

use v5.36;

use HTTP::Tiny;
use JSON qw(decode_json encode_json);
use List::Util qw(uniq);

# Seconds without a response. Queries must not hold up pvestatd; a change may have to copy a disk.
# In Ceph only a rollback does, so other changes soon go to the next gateway.
our %TIMEOUT = (query => 10, change => 24 * 3600, failover => 120);

# For each list of servers, the one that has answered last.
my %preferred;

# Takes server, port, token, and perhaps fingerprint. Without one, the system's CAs are trusted.
# The array `others`, if given, has other gateways, which are tried when one does not answer.
sub new ($class, %args) {
	return bless {%args}, $class;
}

my sub tls_options ($fingerprint) {
	return {} if !$fingerprint;

	# With CAs, IO::Socket::SSL would also accept a certificate that has another fingerprint.
	return {
		SSL_fingerprint => 'sha256$' . $fingerprint =~ tr/://dr,
		SSL_ca => [],
		SSL_ca_file => undef,
	};
}

my sub send_to ($self, $origin, $timeout, @request) {
	my ($method, $path, $message) = @request;
	my $http = HTTP::Tiny->new(
		timeout => $timeout,
		verify_SSL => 1,
		SSL_options => tls_options($self->{fingerprint}),
		keep_alive => 0,
		max_redirect => 0,
		map { $_ => undef } qw(proxy http_proxy https_proxy),
	);
	my $response = $http->request($method, "$origin/v1/$path", $message);

	# HTTP::Tiny reports its own errors as status 599.
	if ($response->{status} == 599) {
		my $why = $response->{content} =~ s/\s+\z//r;
		$why .= " (check the storage's fingerprint)" if $why =~ /verif/;
		return (599, "cannot reach Holdfast's API at $origin: $why\n");
	}
	my $answer = eval { decode_json($response->{content}) };
	return (599, "$origin is not Holdfast's API (HTTP status $response->{status})\n")
	  if ref $answer ne 'HASH' || !$response->{success} && ref $answer->{error} ne 'HASH';
	return ($response->{status}, $answer);
}

my sub timeout_of ($method, $path, $is_last) {
	return $TIMEOUT{query} if $method eq 'GET';
	return $TIMEOUT{change} if $is_last || $method eq 'POST' && $path->[-1] eq 'rollback';
	return $TIMEOUT{failover};
}

# Every call can be repeated. Returns as request().
my sub send_to_any ($self, $method, $path, $query, $message) {
	my @servers = ($self->{server}, ($self->{others} // [])->@*);
	my $list = "@servers";
	my $errors = '';
	@servers = uniq $preferred{$list} // (), @servers;
	while (my $server = shift @servers) {
		my $host = $server =~ /:/ ? "[$server]" : $server;
		my $origin = "https://$host:$self->{port}";
		my $timeout = timeout_of($method, $path, !@servers);
		my ($status, $answer) =
		  send_to($self, $origin, $timeout, $method, join('/', @$path) . $query, $message);
		if ($status != 599 && ($status != 503 || !@servers)) {
			$self->{answered} = $preferred{$list} = $server;
			return ($status, $answer);
		}
		$errors .= $status == 599 ? $answer : "$origin: $answer->{error}{message}\n";
	}
	die $errors;
}

# Returns the HTTP status and the decoded body. $path has the segments after /v1.
my sub request ($self, $method, $path, $body = undef, $query = '') {
	for my $name (@$path) {
		die "'$name' is not a valid name for Holdfast (at most 64 of A-Z a-z 0-9 . _ -)\n"
		  if $name !~ /\A[A-Za-z0-9][A-Za-z0-9._-]{0,63}\z/;
	}

	# HTTP::Tiny would quote such a token in its error, which goes to logs and to users.
	die "the token is not one word of ASCII characters\n" if $self->{token} !~ /\A[!-~]+\z/;
	my %message = (headers => { Authorization => "Bearer $self->{token}" });
	if ($body) {
		$message{headers}{'Content-Type'} = 'application/json';
		$message{content} = encode_json($body);
	}
	return send_to_any($self, $method, $path, $query, \%message);
}

my sub checked ($status, $answer) {
	return $answer if $status < 300;
	my $error = $answer->{error};
	my $text = join '; ', grep { defined } $error->@{qw(message advice)};
	die "Holdfast: $text ($error->{code})\n";
}

# Returns the body of the response.
sub call ($self, $method, $path, $body = undef) {
	return checked(request($self, $method, $path, $body));
}

# Like a GET, but returns nothing if the object does not exist.
sub find ($self, $path) {
	my ($status, $answer) = request($self, 'GET', $path);
	return if $status == 404;
	return checked($status, $answer);
}

# $path is that of a disk, a snapshot or a clone.
my sub is_there ($self, $path) {
	return $self->find(['disks', $path->[-1]]) if $path->[-2] ne 'snapshots';
	my $snapshots = $self->call(GET => [$path->@[0 .. 2]])->{snapshots};
	return grep { $_->{name} eq $path->[-1] } @$snapshots;
}

# Like a PUT, but fails if the object existed: its data would not be what the caller expects.
# The answer to a repeated call cannot tell that, so with several gateways it looks first.
sub create ($self, $path, $body = undef) {
	my $exists = "'$path->[-1]' already exists\n";
	die $exists if $self->{others} && is_there($self, $path);
	my ($status, $answer) = request($self, 'PUT', $path, $body);
	die $exists if $status == 200 && !$self->{others};
	return checked($status, $answer);
}

# The server that has answered the last call.
sub server ($self) {
	return $self->{answered};
}

# Deletes a disk from the API's list. A delayed or repeated request spares a newer one of that name.
sub delete_disk ($self, $disk) {
	my $query = $disk->{naa} ? "?naa=$disk->{naa}" : '';
	return checked(request($self, 'DELETE', ['disks', $disk->{name}], undef, $query));
}

1;
