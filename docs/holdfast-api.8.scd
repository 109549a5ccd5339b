HOLDFAST-API(8) "Holdfast" "System administration"

# NAME

holdfast-api - HTTPS API for the disks of a Holdfast server

# SYNOPSIS

*holdfast-api* [*--config* _FILE_] [*--failover*]

*holdfast-api* *--version* | *--help*

# DESCRIPTION

*holdfast-api* lets platforms such as Proxmox VE create, grow, snapshot and delete disks on a
running *holdfastd*(8). It is off until the configuration has a section *api* (see *API* in
*holdfast.yaml*(5)). For the setup and the calls, see _/usr/share/doc/holdfast/docs/api.md_.

Clients send the header *Authorization: Bearer* _TOKEN_. Revoking a token also refuses its waiting
changes, but a change that has begun is completed.

The server is independent of the daemon: stopping or restarting it does not affect hosts. While
the daemon is down, calls fail with the code *unreachable*.

# OPTIONS

*-c*, *--config* _FILE_
	The configuration file of the daemon. Default: /etc/holdfast/holdfast.yaml. If *state_dir*
	or *control* is a relative path, start the server in the daemon's working directory.
	Restart the server after a change of *state_dir*, *control* or *api*: until then it uses
	the old values, and the tokens in the old directory.

*-f*, *--failover*
	Listen even if this server does not have the address yet. On two servers, the resource
	agent starts the API with this option, and the systemd unit is not used.

*-V*, *--version*
	Print the version.

*-h*, *--help*
	Print a summary of the options.

# CERTIFICATE

The server speaks TLS 1.2 and 1.3, and no plain HTTP.

Unless *certificate* and *key* are configured, it creates a self-signed certificate on first
use. The certificate does not expire. It names the host name, localhost and the address in
*listen* (127.0.0.1 for a wildcard address). Clients trust _certificate.pem_, or pin its SHA-256
fingerprint, which *holdfast token create* prints and the server logs when it starts.

To replace a self-signed certificate, delete _certificate.pem_ and restart the server. A renewed
certificate of your own needs a restart, too.

# PROCESSES

The main process runs as root. It checks tokens and runs the calls.

TLS, HTTP and JSON are parsed by a child process, *holdfast-http*. It runs as *user*, with a
lower priority, in an empty root directory, and can reach neither the configuration nor the
control socket. It does hold the TLS key, and sees the tokens of the requests that it serves.
If it crashes, its connections are lost and the main process starts a new one within a second.

# LIMITS

- One address can send *rate* requests per second, in bursts of up to 5 s (429 *rate_limited*), and
  open twice as many connections.
- There can be 128 connections from one address, and 512 in all. Each has 10 s to send a request, to
  receive a response, or to be idle.
- The request line and headers can have about 16 KiB (414 or 431, without JSON).
- A body can have 16 KiB, and with the query 64 values (413 *too_large*).
- A string or a segment of the path can have 255 bytes (400 *bad_argument*).
- One change runs while 63 wait for up to 30 s, and 8 reads while others wait for up to 10 s (503
  *busy*).

Reads do not wait for changes. A request that is refused with *rate_limited* or *busy* has
changed nothing, and can be repeated.

Several addresses together can occupy all connections, so let only the management network reach
the port.

# LOG

The log goes to standard error, in the format of *holdfastd*(8). It does not depend on
*log_level*, and never contains a token's secret.

*api_ready*
	The server accepts requests. It has *listen* and *fingerprint*.

*api_begin*, *api_change*
	A change begins; a change has ended, or was refused for the token's role. Both have *token*
	(its name), *peer*, *method*, *path* and *body*. *api_change* also has the HTTP *status*,
	and the *code* of an error.

*api_unauthorized*
	A request had no valid token. This is logged at most once a second; *total* counts all such
	requests.

*api_http_started*, *api_http_ended*, *api_http_failed*
	The child process has started, has crashed, or could not start.

# SIGNALS

*SIGTERM*, *SIGINT*
	Complete the running change, refuse those that wait, and exit.

# EXIT STATUS

*0*
	Stopped by a signal.

*1*
	The server could not start, because of its address, certificate, key or user.

*2*
	Wrong arguments, errors in the configuration, or no section *api*.

# FILES

These files are in the directory _api_ of *state_dir*. They get the owner of *state_dir*, so that
the daemon can include them in its configuration copy.

_NAME.token_
	The SHA-256 hash of a token, and what the token grants. Deleting the file revokes the token,
	also while the daemon is down.

_certificate.pem_, _key.pem_
	The self-signed certificate and its key.

# SEE ALSO

*holdfast*(8), *holdfastd*(8), *holdfast.yaml*(5)
