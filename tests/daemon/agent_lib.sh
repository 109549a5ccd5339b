# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154 # variables of cli_lib.sh, and for the scripts that source this file
# Runs the resource agent target/tools/pair/ocf/server, with stand-ins for Pacemaker's library and for syslog.
pid_file=${D}/agent/holdfast-test.pid

# agent_set_up CONFIGURATION
agent_set_up() {
	local program
	agent_config=$1
	program=$(realpath "${B}/holdfastd")
	mkdir "${D}/bin" "${D}/agent"
	ln -s "${program}" "${D}/holdfast" "${D}/bin/"
	printf '#!/bin/sh\nexec cat >%s\n' "${D}/log" | install /dev/stdin "${D}/bin/logger"
	cat > "${D}/bin/ocf-shellfuncs" <<- END
		__OCF_ACTION=\$1 HA_RSCTMP=${D}/agent OCF_RESOURCE_INSTANCE=test
		OCF_SUCCESS=0 OCF_ERR_GENERIC=1 OCF_ERR_INSTALLED=5 OCF_ERR_CONFIGURED=6 OCF_NOT_RUNNING=7
		ocf_exit_reason() { echo "\$*" >&2; }
		ocf_log() { echo "\$*"; }
		have_binary() { [ "\$1" != "\${missing:-}" ]; }
	END
}

# server ACTION STATUS [REASON]: checks the exit status, and the text that Pacemaker would show.
server() {
	PATH=${D}/bin:${PATH} OCF_FUNCTIONS_DIR=${D}/bin CIB_file=${D}/cib.xml \
		OCF_RESKEY_config=${agent_config} OCF_RESKEY_control=${control:-${S}} \
		OCF_RESKEY_CRM_meta_timeout=${timeout_ms:-120000} \
		target/tools/pair/ocf/server "$1" > "${out}" 2> "${err}"
	rc=$?
	[[ ${rc} = "$2" ]] && { [[ $# = 2 ]] || says "$2" "$3"; }
}
