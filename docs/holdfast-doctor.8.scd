HOLDFAST-DOCTOR(8) "Holdfast" "System administration"

# NAME

holdfast-doctor - test whether clusters can use a disk of any iSCSI target

# SYNOPSIS

*holdfast doctor* [_OPTIONS_] _URL_

*holdfast doctor* *--list* | *--version* | *--help*

The program is *holdfast-doctor*. Debian's package of that name has it alone, for hosts where
*holdfast* is not installed. Its options are the same.

_URL_ is iscsi://[_USER_%_PASSWORD_@]_HOST_[:_PORT_]/_TARGET_/_LUN_

# DESCRIPTION

*holdfast doctor* tests whether a LUN does what clusters need. The target need not be
Holdfast. The command logs in as three hosts: A (with a second path, A2), B and C. It
sends what clusters send:

- the checks of Windows' cluster validation: persistent reservations, page 83h,
  arbitration, latency, simultaneous failover;
- the command sequences of fence_scsi, fence_mpath, mpathpersist and LVM;
- writes that are still running when their host is fenced, aborted or reset.

For each check it prints *PASS*, *WARN*, *FAIL*, or *SKIP* with the reason. For a warning
or a failure it also prints what it received, what it expected, the clause of the
standard, what this means for a Hyper-V or KVM cluster, and all commands with their
answers.

*Run it only on a LUN that nobody uses.* It registers keys, holds reservations, closes
its own connections and resets the LUN, so other hosts could not write meanwhile. It
refuses a LUN on which others are registered: see *--foreign-ok*.

At the end, also after Ctrl-C, it removes its registrations (their keys begin with
484644, "HFD" in ASCII) and reservations, and restores the blocks that it overwrote.
This is the last check, *cleanup*. Something may stay if the program is killed
(SIGKILL), or if the target or one of the paths does not answer at that moment. The
next run reports registrations that stayed.

A witness LUN of Holdfast recognises the sessions by their ISIDs, which end with 4844. The
run is in *holdfast witness log*, but does not stay in *witness show* or *witness explain*.

Each command has a time limit. If an answer comes too late, the check fails and that
session ends. After four such failures the remaining checks are skipped, so that a
target that hangs does not stop *holdfast doctor*.

# OPTIONS

*-2*, *--second-portal* _HOST_[:_PORT_]
	Another portal of the same target, for the second path. By default the second path
	is a second session through the first portal. ALL_TG_PT can be tested only if the
	two portals are in different portal groups.

*-w*, *--allow-writes*
	Also test writes. They go to 512 KiB that begin 2 MiB before the end of the LUN. The
	old content is saved first and restored at the end. Without this option, checks that
	write are skipped or send a length of 0, and nothing tests whether writes of a fenced
	host reach the disk.

*-F*, *--foreign-ok*
	Continue if others are registered, but only with checks that cannot disturb them:
	what the LUN reports about itself, read latency, and the command's own
	registrations. The others are skipped.

*-j*, *--json*
	Print one JSON document, with all commands and answers.

*-v*, *--verbose*
	Print all commands and answers, also for checks that passed.

*-o*, *--only* _NAME_[,_NAME_...]
	Run only these checks. *cleanup* always runs.

*-l*, *--list*
	List the names of the checks.

*-t*, *--time-limit* _SECONDS_
	The time limit for one command, 1 to 600. Default: 10.

*-r*, *--real-time*
	Test arbitration with Windows' times: the owner renews its reservation every 3 s, and
	the challenger waits 7 s. The default is a tenth of these times. The check prints
	which times it used.

*-i*, *--initiator* _NAME_
	Use this initiator name for all hosts, for targets that admit only certain names. The
	hosts then differ by their ISIDs. By default they have the names
	iqn.2026-11.io.holdfast:doctor-a to doctor-c.

*-R*, *--restart* _COMMAND_
	A shell command that restarts the target. With it, *holdfast doctor* also tests whether
	reservations survive a restart. The target must be back within 60 s of its end.

Set passwords in the environment, so that *ps*(1) does not show them:
*LIBISCSI_CHAP_USERNAME*, *LIBISCSI_CHAP_PASSWORD*, *LIBISCSI_CHAP_TARGET_USERNAME* and
*LIBISCSI_CHAP_TARGET_PASSWORD*.

# EXIT STATUS

*0*
	No check failed. There may be warnings.

*1*
	A check failed.

*2*
	The command line is wrong, the target could not be reached, or others are registered.

*130*
	The command was interrupted. It has cleaned up, or printed what it could not clean
	up.

# JSON

One object: *version*, *target*, *lun*, *portal*, *second_portal* (or null),
*allow_writes*, *real_time*, *blocks*, *block_size*, *seconds*, *summary* (*pass*, *warn*,
*fail*, *skipped*), *error* (null, or why no check ran or what could not be cleaned up)
and *checks*. Each check has *name*, *title*, *verdict* ("pass", "warn", "fail",
"skipped"), *text* (what was wrong, why it was skipped, or what was measured), *clause*,
*asks*, *meaning*, *seconds* and *exchange* (*node*, *sent*, *answer*, *ms*).

# LIMITS

The command tests what initiators can see. It tests a restart of the target only with
*--restart*, and never a power failure. Network faults, and how file systems react to
them, need a test with a real cluster.

# EXAMPLES

```
$ holdfast doctor iscsi://192.0.2.10/iqn.2026-11.com.example:cluster1/0
$ holdfast doctor --allow-writes --second-portal 198.51.100.10 \\
	iscsi://192.0.2.10/iqn.2026-11.com.example:cluster1/0
$ holdfast doctor --json URL | jq -r '.checks[] | select(.verdict == "fail") | .name'
```

# SEE ALSO

*holdfast*(8), *holdfastd*(8)
