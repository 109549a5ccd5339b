# SPDX-License-Identifier: Apache-2.0
# A client of Holdfast's API (conf/api/openapi.yaml). Every failure is an exception with a message
# for the administrator.
package PVE::Storage::Custom::Holdfast::Client;

use v5.36;

use HTTP::Tiny;
use JSON qw(decode_json encode_json);

# Seconds without a response. Queries must not hold up pvestatd; a change may have to copy a disk.
our %TIMEOUT = (query => 10, change => 24 * 3600);

# Takes server, port, token, and perhaps fingerprint. Without one, the system's CAs are trusted.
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

# Returns the HTTP status and the decoded body. $path has the segments after /v1.
my sub request ($self, $method, $path, $body = undef, $query = '') {
	for my $name (@$path) {
		die "'$name' is not a valid name for Holdfast (at most 64 of A-Z a-z 0-9 . _ -)\n"
		  if $name !~ /\A[A-Za-z0-9][A-Za-z0-9._-]{0,63}\z/;
	}
	my $host = $self->{server} =~ /:/ ? "[$self->{server}]" : $self->{server};
	my $origin = "https://$host:$self->{port}";
	my $http = HTTP::Tiny->new(
		timeout => $TIMEOUT{ $method eq 'GET' ? 'query' : 'change' },
		verify_SSL => 1,
		SSL_options => tls_options($self->{fingerprint}),
		keep_alive => 0,
		max_redirect => 0,
		map { $_ => undef } qw(proxy http_proxy https_proxy),
	);

	# HTTP::Tiny would quote such a token in its error, which goes to logs and to users.
	die "the token is not one word of ASCII characters\n" if $self->{token} !~ /\A[!-~]+\z/;
	my %message = (headers => { Authorization => "Bearer $self->{token}" });
	if ($body) {
		$message{headers}{'Content-Type'} = 'application/json';
		$message{content} = encode_json($body);
	}
	my $url = join('/', $origin, 'v1', @$path) . $query;
	my $response = $http->request($method, $url, \%message);

	# HTTP::Tiny reports its own errors as status 599.
	if ($response->{status} == 599) {
		my $why = $response->{content} =~ s/\s+\z//r;
		$why .= " (check the storage's fingerprint)" if $why =~ /verif/;
		die "cannot reach Holdfast's API at $origin: $why\n";
	}
	my $answer = eval { decode_json($response->{content}) };
	die "$origin is not Holdfast's API (HTTP status $response->{status})\n"
	  if ref $answer ne 'HASH' || !$response->{success} && ref $answer->{error} ne 'HASH';
	return ($response->{status}, $answer);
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

# Like a PUT, but fails if the object existed: its data would not be what the caller expects.
sub create ($self, $path, $body = undef) {
	my ($status, $answer) = request($self, 'PUT', $path, $body);
	die "'$path->[-1]' already exists\n" if $status == 200;
	return checked($status, $answer);
}

# Deletes a disk from the API's list. A delayed or repeated request spares a newer one of that name.
sub delete_disk ($self, $disk) {
	my $query = $disk->{naa} ? "?naa=$disk->{naa}" : '';
	return checked(request($self, 'DELETE', ['disks', $disk->{name}], undef, $query));
}

1;
