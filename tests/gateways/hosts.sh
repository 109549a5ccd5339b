# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables of lib.sh
# The part `discovery` of run.sh: hosts find all gateways at each of them, and administrators hear of LUN numbers that differ.

discovery() {
	local one=127.0.0.1:${port[1]},1 two=127.0.0.1:${port[2]},2
	hosts_start
	tell port "${port[1]}"
	ok "gateway 1 names both" soon told "${T} ${one} ${two}" discover "${IQN}:h1"
	ok "gateway 2 stops" gw_end 2 TERM
	ok "which draws a warning" soon prints 1 "gateway gw2 on host .* is stopped" cluster status
	ok "it is still named" told "${T} ${one} ${two}" discover "${IQN}:h1"
	ok "it is removed" cluster 1 forget gw2
	ok "and is not named" soon told "${T} ${one}" discover "${IQN}:h1"
	gw_start 2
	ok "it comes back" all_joined 1 2
	ok "and is named again" soon told "${T} ${one} ${two}" discover "${IQN}:h1"
	tell port "${port[2]}"
	ok "it names both itself" told "${T} ${two} ${one}" discover "${IQN}:h1"
	hosts_end

	ok "a disk is LUN 4 on gateway 1" lun_add 1 4 numbered size=64M
	ok "which serves it" soon serves numbered 1
	ok "and LUN 5 on gateway 2" lun_add 2 5 numbered size=64M
	ok "which warns" soon prints 2 "WARNING: .*numbered: it is LUN 5 here, but LUN 4 on gateway gw1" status --check
	lun_gone numbered
}
