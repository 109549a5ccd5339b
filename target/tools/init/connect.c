/* SPDX-License-Identifier: Apache-2.0 */
/* Names, addresses and generated secrets contain no quotes, so none needs to be escaped. */
#include "target/tools/init/connect.h"

const char *init_script_extension(const struct init_plan *p)
{
	return p->platform == INIT_KVM ? "sh" : "ps1";
}

static const char *iqn_of(const json_t *host)
{
	return json_string_value(json_array_get(json_object_get(host, "initiators"), 0));
}

/* Gateways have no witness. */
static void print_targets(FILE *out, const struct init_plan *p, const char *quote,
			  const char *separator)
{
	if (!init_is_gateway(p))
		fprintf(out, "%s%s:%s%s%s", quote, p->prefix, init_targets[0], quote, separator);
	fprintf(out, "%s%s:%s%s", quote, p->prefix, init_targets[1], quote);
}

static void print_iscsiadm(FILE *out, const struct init_plan *p, const json_t *host)
{
	const json_t *auth = json_object_get(host, "auth");
	char portal[INIT_PORTAL_MAX];
	json_t *network;
	size_t i;

	/* On another host it would replace a good secret, and only the next login would fail. */
	fprintf(out,
		"(\n"
		"set -e\n"
		"systemctl enable --now iscsid\n"
		"grep -qixF 'InitiatorName=%s' /etc/iscsi/initiatorname.iscsi ||\n"
		"  { echo 'this host does not have the IQN of %s' >&2; exit 1; }\n"
		"for target in ",
		iqn_of(host), init_text(host, "name"));
	print_targets(out, p, "", " ");
	fputs("; do\n  for portal in", out);
	json_array_foreach(p->networks, i, network)
		fprintf(out, " '%s,%zu'", init_portal(p, network, portal), p->group_offset + i + 1);
	/* Status 15 means that the session exists, so the script can be run again. */
	fprintf(out,
		"; do\n"
		"    node() { iscsiadm -m node -T \"$target\" -p \"$portal\" \"$@\"; }\n"
		"    node >/dev/null 2>&1 || node -o new\n"
		"    node -o update -n node.startup -v automatic \\\n"
		"      -n node.session.auth.authmethod -v CHAP \\\n"
		"      -n node.session.auth.username -v '%s' \\\n"
		"      -n node.session.auth.password -v '%s'\n"
		"    node --login || [ $? = 15 ]\n"
		"  done\n"
		"done\n"
		")\n",
		init_text(auth, "user"), init_text(auth, "secret"));
}

static void print_powershell(FILE *out, const struct init_plan *p, const json_t *host)
{
	const json_t *auth = json_object_get(host, "auth");
	json_t *network;
	size_t i;

	fputs("Set-Service msiscsi -StartupType Automatic; Start-Service msiscsi\n"
	      "foreach ($portal in ",
	      out);
	json_array_foreach(p->networks, i, network)
		fprintf(out, "%s'%s'", i ? ", " : "", init_text(network, "address"));
	fprintf(out,
		") {\n"
		"  New-IscsiTargetPortal -TargetPortalAddress $portal -TargetPortalPortNumber %u\n"
		"  foreach ($target in ",
		p->port);
	print_targets(out, p, "'", ", ");
	fprintf(out,
		") {\n"
		"    Connect-IscsiTarget -NodeAddress $target -IsPersistent $true%s `\n"
		"      -TargetPortalAddress $portal -TargetPortalPortNumber %u `\n"
		"      -AuthenticationType ONEWAYCHAP -ChapUsername '%s' -ChapSecret '%s'\n"
		"  }\n"
		"}\n",
		json_array_size(p->networks) > 1 || init_is_gateway(p)
			? " -IsMultipathEnabled $true"
			: "",
		p->port, init_text(auth, "user"), init_text(auth, "secret"));
}

void init_print_script(FILE *out, const struct init_plan *p, const json_t *host)
{
	const bool kvm = p->platform == INIT_KVM;
	const char *multipath = kvm ? "multipathd (docs/multipath.md)" : "MPIO (docs/hyper-v.md)";

	fprintf(out, "# On %s (%s), as %s.\n", init_text(host, "name"), iqn_of(host),
		kvm ? "root; needs open-iscsi" : "administrator in PowerShell");
	if (init_is_gateway(p))
		fprintf(out, "# Each gateway adds paths to each disk: set up %s first.\n",
			multipath);
	else if (json_array_size(p->networks) > 1)
		fprintf(out, "# Each disk has %zu paths: set up %s first.\n",
			json_array_size(p->networks), multipath);
	(kvm ? print_iscsiadm : print_powershell)(out, p, host);
}
