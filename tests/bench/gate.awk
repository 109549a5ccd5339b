# SPDX-License-Identifier: Apache-2.0
# Reads the lines of gate() in pr.sh. Appends to -v figures=FILE, as tests/figure.sh does, the CPU time of an I/O with registrants over
# that of one without, with the aim `aim`. Fails if there are not `states` pairs of a load and a number of registrants.
#
# The core of a virtual machine becomes faster and slower from second to second. So each figure is compared with the one without
# registrants of the same turn, and the median of the turns counts.

/^label=gate-/ {
	split($1, label, "[=/]")
	state = label[2] "/" label[3]
	match($0, / cpu=[0-9.]+/)
	cpu[state, ++turns[state]] = substr($0, RSTART + 5, RLENGTH - 5) + 0
}

END {
	for (state in turns) {
		found++
		base = state
		sub(/-[0-9]+$/, "-0", base)
		for (i = 1; i <= turns[state]; i++) {
			x = cpu[base, i] > 0 ? cpu[state, i] / cpu[base, i] : 1
			for (j = i - 1; j >= 1 && ratio[j] > x; j--)
				ratio[j + 1] = ratio[j]
			ratio[j + 1] = x
		}
		printf "CPU time of an I/O with up to 256 registrants\t%.2f\tx none\tmax\t%g\n", ratio[int((turns[state] + 1) / 2)], aim >> figures
	}
	exit found != states
}
