# SPDX-License-Identifier: Apache-2.0
# Checks a trace of guest-fua.sh. Prints what is wrong, and then fails.
#
# A write is durable when it has completed with FUA, or when a flush has completed that was issued after it had. A run is a series
# of 4 KiB writes to different blocks, between the markers "begin KEY=VALUE..." and "end":
#
#	disks=A/B	device numbers, or "nvme"
#	writes=N	the target must send so many responses after the first write to a disk
#	copies=N	with its Kth response, so many disks must have K durable blocks
#	flushes=no	the first disk must get no flush; yes: it must get one
#	late=B		this disk need only have the blocks in its cache
#	ignore=N	writes to this sector do not count
#	paired=1	each write lacks FUA, and a flush follows it: the two responses count as one
#	allocates=1	metadata counts, too: there must be some, and at the response nothing may be volatile
#	volatile=1	a test of this check: a response must come too early

BEGIN { DATA_END = 32768; BLOCK = 8; RESPONSE = 48 }	# sectors, sectors, bytes

function wrong(text) {
	print run["name"] ", depth " run["depth"] (run["allocates"] ? ", new block: " : ": ") text
	failed = 1
}

function hex(text,	i, n) {
	for (i = 3; i <= length(text); i++)
		n = 16 * n + index("0123456789abcdef", substr(text, i, 1)) - 1
	return n
}

$2 == "begin" {
	delete run
	delete written
	for (i = 3; i <= NF; i++) {
		split($i, pair, "=")
		run[pair[1]] = pair[2]
	}
	for (i = split(run["disks"], disks, "/"); i; i--)
		written[disks[i]] = cached[disks[i]] = flushing[disks[i]] = 0
	requests = responses = early = flushes = 0
}

# sysfs does not show the number of a path of NVMe.
$2 ~ /^259,/ { $2 = "nvme" }

$1 == "block_rq_issue:" && $2 in written && $3 == "FF" {
	flushing[$2] += cached[$2]
	cached[$2] = 0
	flushes += $2 == disks[1]
}

# DEVICE FLAGS () SECTOR + SECTORS ... [ERROR]. With one processor a disk has one flush at a time.
$1 == "block_rq_complete:" && $2 in written && $NF == "[0]" {
	if ($3 == "FF") {
		flushing[$2] = 0
	} else if ($3 ~ /^W/ && $7 && $5 "" != run["ignore"] && ($5 < DATA_END || run["allocates"])) {
		requests++
		written[$2] += $7
		if ($3 !~ /^WF/)
			cached[$2] += $7
	}
}

/^sys_sendmsg\(/ {
	writing = requests
	for (disk in written)
		durable[disk] = written[disk] - (disk == run["late"] ? 0 : cached[disk] + flushing[disk])
}

/^sys_sendmsg ->/ && writing {
	responses += hex($3) / RESPONSE / (1 + run["paired"])
	copies = 0
	for (disk in written)
		copies += durable[disk] >= int(responses) * BLOCK && (!run["allocates"] || durable[disk] == written[disk])
	early += copies < run["copies"] || run["allocates"] && writing < 2
}

$2 == "end" {
	runs++
	if (int(responses + 0.5) != run["writes"])
		wrong(responses " responses after the first write to a disk, expected " run["writes"])
	if (!early != !run["volatile"])
		wrong(early ? "acknowledged before it was durable" : "the check misses volatile writes")
	if (flushes && run["flushes"] == "no")
		wrong(flushes " flushes, expected none")
	if (!flushes && run["flushes"] == "yes")
		wrong("no flush, expected some")
	for (disk in written)
		if (written[disk] > run["writes"] * BLOCK && !run["allocates"])
			wrong("other writes to " disk " count as data")
}

$2 == "runs" { expected = $3 }

END {
	if (!runs || runs != expected)
		wrong("the trace has " runs " runs, expected " expected)
	exit failed
}
