/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/import/tgt_known.h"

#include <string.h>

enum { ANY_LUN = TGT_TARGET | TGT_LUN }; /* for all LUNs of a target, or for one */

static const struct {
	const char *name;
	unsigned where;	   /* enum tgt_where */
	const char *quiet; /* no remark if it has this value */
	const char *note;  /* NULL: it is converted, or means nothing for hosts */
} known[] = {
	{ "default-driver", TGT_FILE, NULL, NULL },
	{ "ignore-errors", TGT_FILE, NULL, NULL },
	{ "control-port", TGT_FILE, NULL, NULL },
	{ "incomingdiscoveryuser", TGT_FILE, NULL, NULL },
	{ "outgoingdiscoveryuser", TGT_FILE, NULL, NULL },
	{ "iSNS", TGT_FILE, "Off",
	  "Holdfast has no iSNS: hosts must discover targets by the server's address" },
	{ "iSNSServerIP", TGT_FILE, NULL, NULL },
	{ "iSNSServerPort", TGT_FILE, NULL, NULL },
	{ "iSNSAccessControl", TGT_FILE, NULL, NULL },

	{ "driver", TGT_TARGET, NULL, NULL },
	{ "controller_tid", TGT_TARGET, NULL, NULL },
	{ "state", TGT_TARGET, NULL, NULL },
	{ "backing-store", TGT_TARGET, NULL, NULL },
	{ "direct-store", TGT_TARGET, NULL, NULL },
	{ "incominguser", TGT_TARGET, NULL, NULL },
	{ "outgoinguser", TGT_TARGET, NULL, NULL },
	{ "initiator-address", TGT_TARGET, NULL, NULL },
	{ "initiator-name", TGT_TARGET, NULL, NULL },
	{ "HeaderDigest", TGT_TARGET, "None",
	  "Holdfast lets hosts choose: to demand digests from all of them, write "
	  "'header_digest: required' in the section 'iscsi:'" },
	{ "DataDigest", TGT_TARGET, "None",
	  "Holdfast lets hosts choose: to demand digests from all of them, write "
	  "'data_digest: required' in the section 'iscsi:'" },
	/* What is negotiated at each login. Holdfast has values of its own. */
	{ "MaxRecvDataSegmentLength", TGT_TARGET, NULL, NULL },
	{ "MaxXmitDataSegmentLength", TGT_TARGET, NULL, NULL },
	{ "InitialR2T", TGT_TARGET, NULL, NULL },
	{ "MaxOutstandingR2T", TGT_TARGET, NULL, NULL },
	{ "ImmediateData", TGT_TARGET, NULL, NULL },
	{ "FirstBurstLength", TGT_TARGET, NULL, NULL },
	{ "MaxBurstLength", TGT_TARGET, NULL, NULL },
	{ "DataPDUInOrder", TGT_TARGET, NULL, NULL },
	{ "DataSequenceInOrder", TGT_TARGET, NULL, NULL },
	{ "ErrorRecoveryLevel", TGT_TARGET, NULL, NULL },
	{ "IFMarker", TGT_TARGET, NULL, NULL },
	{ "OFMarker", TGT_TARGET, NULL, NULL },
	{ "IFMarkInt", TGT_TARGET, NULL, NULL },
	{ "OFMarkInt", TGT_TARGET, NULL, NULL },
	{ "DefaultTime2Wait", TGT_TARGET, NULL, NULL },
	{ "DefaultTime2Retain", TGT_TARGET, NULL, NULL },
	{ "MaxConnections", TGT_TARGET, NULL, NULL },

	{ "block-size", TGT_LUN, NULL, NULL },
	{ "lun", ANY_LUN, NULL, NULL },
	{ "scsi_id", ANY_LUN, NULL, NULL },
	{ "scsi_sn", ANY_LUN, NULL, NULL },
	{ "vendor_id", ANY_LUN, NULL, NULL },
	{ "product_id", ANY_LUN, NULL, NULL },
	{ "product_rev", ANY_LUN, NULL, "hosts see Holdfast's own product revision" },
	{ "readonly", ANY_LUN, NULL, NULL },
	{ "write-cache", ANY_LUN, NULL, NULL },
	{ "mode_page", ANY_LUN, NULL, NULL },
	{ "params", ANY_LUN, NULL, NULL },
	{ "device-type", ANY_LUN, NULL, NULL },
	{ "bs-type", ANY_LUN, NULL, NULL },
	{ "bsopts", ANY_LUN, NULL, NULL },
	{ "bsoflags", ANY_LUN, NULL, NULL },
	{ "online", ANY_LUN, NULL, NULL },
	{ "path", ANY_LUN, NULL, NULL },
	{ "allow-in-use", ANY_LUN, NULL, NULL },
	{ "removable", ANY_LUN, "0", "hosts see a fixed disk" },
	{ "sense_format", ANY_LUN, "0", "Holdfast has sense data in fixed format" },
	{ "lbppbe", ANY_LUN, NULL, NULL },
	{ "la_lba", ANY_LUN, "0", "hosts will be told that block 0 is aligned" },
	{ "optimal_xfer_gran", ANY_LUN, NULL, "hosts see Holdfast's own minimum I/O size" },
	{ "optimal_xfer_len", ANY_LUN, NULL, NULL },
};

static int find(const char *name, enum tgt_where where)
{
	for (unsigned i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (!strcmp(known[i].name, name) && known[i].where & where)
			return (int)i;
	return -1;
}

void tgt_known(struct import *im, struct import_target *t, const json_t *block,
	       enum tgt_where where)
{
	const char *name;
	json_t *all, *same;

	json_object_foreach(json_object_get(block, "options"), name, all) {
		const json_t *first = json_array_get(all, 0);
		const char *place = json_string_value(json_object_get(first, "place"));
		const char *value = json_string_value(json_object_get(first, "value"));
		int i = find(name, where);

		if (i < 0)
			import_note(im, t, place,
				    "'%s' has no effect here in tgt, so it is left out", name);
		else if (known[i].note && (!known[i].quiet || strcasecmp(value, known[i].quiet)))
			import_note(im, t, place, "%s: %s", name, known[i].note);
	}
	json_object_foreach(json_object_get(block, "blocks"), name, same) {
		const json_t *first = json_object_iter_value(json_object_iter(same));

		if (first && strcmp(name, "target") && find(name, where) < 0)
			import_note(im, t, json_string_value(json_object_get(first, "place")),
				    "<%s> has no effect here in tgt, so it is left out", name);
	}
}
