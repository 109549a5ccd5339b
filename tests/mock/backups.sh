#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A backup job is one job, whichever gateway has its LUN.
# shellcheck disable=SC2034,SC2154,SC2317 # variables of the sourced files; functions that ok() calls
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

PATH=$(realpath "${B}"):${PATH} # the daemon runs holdfast for a destination
R=${D}/copies
job="backups: [{name: job, luns: [data], to: ${R}, every: 52w}]"
job_is() { on "$1" --json backup list && json ".jobs[0] | $2"; } # N JQ
versions() { on "$1" --json backup list job && json ".versions | length == $2"; } # N COUNT
in_image() { grep -qs "$2" "${C}/image.data@$1"; } # KEY PATTERN
cluster() { echo "cluster: {name: hv, gateway: gw$1, pool: holdfast, ceph_conf: ${C}/$1.conf, user: holdfast}"; }
gets_job() { echo "${job}" >> "${D}/$1.yaml" && on "$1" reload; }
both() { on 1 "$@" && on 2 "$@"; }

# ---- a single server becomes a gateway -------------------------------------------------------------
gateway_start 1 single
ok "a single server starts" becomes 1 ready
ok "and gets a job" gets_job 1
ok "which runs" soon job_is 1 '.state == "ok" and .running == false'
[[ ${failed} = 0 ]] || result
first=$(jq -r '.jobs[0].last_success' "${out}")
lineage=$(jq -r .id "${D}"/state.1/lu-*.lineage)
gateway_end 1 TERM
cluster 1 >> "${D}/1.yaml"
gateway_run 1
ok "it starts as a gateway" becomes 1 ready
ok "its lineage goes into the image" soon in_image holdfast_lineage "\"id\": \"${lineage}\""
ok "and its history" in_image holdfast_backup.job '^{"holdfast_backup":1,"lun":"data","entry":{.*"serial":'
gateway_start 2
ok "gateway 2 stands by" becomes 2 elsewhere
ok "and gets the job" gets_job 2
ok "which is elsewhere" job_is 2 '.state == "elsewhere"'

# ---- failover --------------------------------------------------------------------------------------
gateway_end 1 KILL
ok "gateway 2 takes over" ticks_until lun_is 2 ready
ok "it knows the last success, and when the next run is due" \
	soon job_is 2 ".state == \"ok\" and .last_success == \"${first}\" and .next > .last_success and .running == false"
ok "and has repeated nothing" versions 2 1
on 2 --json backup run job
ok "its run is an increment" json '.luns[0].tracked'
mv "${R}" "${R}.away"
on 2 backup run job
ok "it knows that the destination had versions" gateway_logs 2 'had no versions of LUN data'
rm -rf "${R}"
touch "${R}"
on 2 backup run job
rm "${R}"
mv "${R}.away" "${R}"
on 2 cluster forget gw1
gateway_run 1
ok "gateway 1 returns" becomes 1 elsewhere
ok "and joins" soon cluster_is 2 '[.gateways[].state] == ["alive", "alive"]'
ok "and gets the LUN" on 2 cluster move data gw1
ok "it shows that error, not its own last result" \
	soon job_is 1 ".state == \"failed\" and (.error | test(\"Not a directory\")) and .age_s != null and .sent != null"

# ---- lineage ---------------------------------------------------------------------------------------
ok "the LUN goes offline" both lun offline data
# As if the image had been replaced by another one.
rm "${C}"/image.data@{holdfast_lineage,snapshots}
ok "and online" both lun online data
ok "on gateway 1" eval 'ticks_until cluster_is 1 ".luns[0].served" && on 1 cluster move data gw1'
on 1 backup run job
ok "an empty disk is not backed up" says 1 'is not the disk whose versions'
ok "it goes offline again" both lun offline data
ok "the other gateway restores it" on 2 backup restore --force job data
ok "with its lineage" in_image holdfast_lineage "\"id\": \"${lineage}\""
ok "it goes online" both lun online data
ok "on gateway 1 again" eval 'ticks_until cluster_is 1 ".luns[0].served" && on 1 cluster move data gw1'
ok "which continues its versions" on 1 backup run job
ok "and is content" job_is 1 '.state == "ok"'

# ---- damage, and removal ---------------------------------------------------------------------------
echo '{' > "${C}/image.data@holdfast_backup.job"
ok "the LUN moves with a damaged history" on 1 cluster move data gw2
ok "that is logged" gateway_logs 2 'event=backup_history job=job .*is damaged'
ok "and a run replaces it" soon in_image holdfast_backup.job '"success"'
ok "the job is removed" both backup remove job
ok "from the image, too" soon test ! -e "${C}/image.data@holdfast_backup.job"
result
