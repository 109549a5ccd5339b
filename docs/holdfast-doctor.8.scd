HOLDFAST-DOCTOR(8) "Holdfast" "System administration"

# NAME

holdfast-doctor - test whether a LUN of any iSCSI target is suitable for clusters

# SYNOPSIS

*holdfast doctor* [_OPTIONS_] [*--socket* _PATH_] [*--force*] _LUN_

*holdfast doctor* [_OPTIONS_] _URL_

*holdfast doctor* *--list* | *--version* | *--help*

_URL_ is iscsi://[_USER_%-@]_HOST_[:_PORT_]/_TARGET_/_LUN_

On hosts that have only the package holdfast-doctor, run *holdfast-doctor* with a _URL_.

# DESCRIPTION

*holdfast doctor* logs in to any iSCSI target as three hosts, A (with a second path, A2), B and C,
and sends the commands of Hyper-V and KVM clusters:

- the tests of Windows cluster validation: persistent reservations, VPD page 83h, arbitration,
  latency and simultaneous failover;
- the command sequences of fence_scsi, fence_mpath, mpathpersist and LVM;
- writes that are still in flight during fencing, an abort or a LUN reset;
- copy offload: ODX as Windows uses it, and EXTENDED COPY as QEMU does.

*Run it only on a LUN that is not in use.* It registers keys, holds reservations, drops its own
connections and resets the LUN, so other hosts would be unable to write during the test. It
refuses to test a LUN on which other hosts are registered; see *--foreign-ok*.

The result of each check is *PASS*, *WARN*, *FAIL* or *SKIP*, with what it means for a cluster.
After four timeouts the remaining checks are skipped. Power failures and network faults are not
tested.

The last check, *cleanup*, also runs after Ctrl-C. It removes the program's registrations and
reservations, and restores the blocks that were overwritten. It may be incomplete after SIGKILL, or
if a path does not respond. If the blocks cannot be restored, *cleanup* saves their original content
to a file in *TMPDIR* or /var/tmp, and prints its name. The next run reports leftover registrations;
their keys begin with 484644 ("HFD" in ASCII).

# A LUN OF THIS SERVER

_LUN_ is a name or _TARGET_/_NUMBER_. Run the command on the server or gateway that serves it. It
uses up to two portals, and the IQN and secret of a host with access (*-i* chooses one), so the log
and *pr history* name that host. Its ISIDs end in 4844, and Holdfast counts such sessions neither as
paths nor as nodes of a witness. Hosts may stay connected: *--blank-only* applies unless you give
*--force*. Cleanup also runs if *holdfast* gets SIGKILL. If *holdfast-doctor* does, the next run
removes its registrations. Runs on one server wait for each other.

# COPY OFFLOAD

The checks *vpd-8f*, *odx-\** and *xcopy\** tell whether a target's copy offload is safe to use.
Except for *vpd-8f* they need *--allow-writes*. They test the copied data and the blocks around it,
stale and forged tokens, the zero token, and copies of a fenced host.

If the target lacks the commands, the checks are skipped. A refused copy is a warning, because
hosts then copy by themselves. If one of these checks fails, switch copy offload off on the target.

Each copy has at most 256 KiB and stays within the LUN. Copies between LUNs, and copies that are
running when their host is fenced, are not tested. EXTENDED COPY names its destination by a
designator, so its checks are skipped if another LUN of the target has the same one.

# OPTIONS

*-2*, *--second-portal* _HOST_[:_PORT_]
	Use another portal of the same target for the second path. By default, the second path is
	a second session through the first portal. ALL_TG_PT can be tested only if the two portals
	are in different portal groups.

*-w*, *--allow-writes*
	Also test writes. They go to a 512 KiB area that starts 2 MiB before the end of the LUN,
	which must have at least 8 MiB. The original content is saved first and restored at the
	end. Without this option, checks that write are skipped or use a transfer length of 0, so
	no check verifies that a fenced host's writes are kept off the disk.

*-F*, *--foreign-ok*
	Continue even if other hosts are registered, but run only the checks that cannot disturb
	them: the information that the LUN reports about itself, read latency, and the program's
	own registrations.

*--blank-only*
	Run only the checks that read if hosts are registered, or the first or last MiB has data.

*--drop-keys* _KEY_
	First remove the registrations of the killed run that had this key.

*-j*, *--json*[*=lines*]
	Print one JSON document, including all commands and responses. *lines* adds progress, as in
	*holdfast*(8).

*-v*, *--verbose*
	Also print the commands and responses of checks that passed.

*-o*, *--only* _NAME_[,_NAME_...]
	Run only the named checks. *cleanup* always runs.

*-l*, *--list*
	List the checks by name.

*-t*, *--time-limit* _SECONDS_
	The timeout for each SCSI command, 1 to 600. Default: 10.

*-r*, *--real-time*
	Test arbitration with the timing of Windows: the owner renews its reservation every 3 s,
	and the challenger waits 6 s. By default, the intervals are a tenth of these.

*-i*, *--initiator* _NAME_
	Use this initiator name (IQN) for all three hosts, which then differ only in their ISIDs.
	Default: iqn.2026-11.io.holdfast:doctor-a, doctor-b and doctor-c.

*-R*, *--restart* _COMMAND_
	Also test whether reservations survive a restart of the target. _COMMAND_ is a shell
	command that restarts it. The target must be available within 60 s after the command exits.

# ENVIRONMENT

A password in the URL is refused, because *ps*(1) would show it. Write *-* in its place to have it
read from a line of standard input, or pass the CHAP credentials in the environment.

*LIBISCSI_CHAP_USERNAME*, *LIBISCSI_CHAP_PASSWORD*
	The initiator's user name and secret.

*LIBISCSI_CHAP_TARGET_USERNAME*, *LIBISCSI_CHAP_TARGET_PASSWORD*
	The target's user name and secret, for mutual CHAP.

*HOLDFAST_DISCOVERY_USERNAME*, *HOLDFAST_DISCOVERY_PASSWORD*
	The credentials for discovery, if they differ.

# EXIT STATUS

*0*
	No check failed. There may be warnings.

*1*
	A check failed.

*2*
	The command line is invalid, the target is unreachable, or other hosts are registered.

*130*
	The program was interrupted. It has cleaned up, or has printed what it could not clean up.

# JSON

*--json* prints one object with these members:

- *version*, *target*, *lun*, *portal*, *second_portal* (or null), *allow_writes*, *real_time*,
  *blocks*, *block_size* and *seconds*.
- *summary*: the counts *pass*, *warn*, *fail* and *skipped*.
- *error*: null, the reason that no check ran, or a description of an incomplete cleanup. After an
  invalid command line it is the only member.
- *checks*: a list. Each check has:
	- *name*, *title*, *seconds* and *verdict* ("pass", "warn", "fail" or "skipped");
	- *text*: the problem found, the reason for skipping, or the measured value;
	- *clause* (the standard or program that sets the requirement), *asks* (the requirement)
	  and *meaning* (the consequence of a failure for a cluster);
	- *exchange*: the commands, each with *node*, *sent*, *answer* and *ms*.

# EXAMPLES

```
$ holdfast doctor --allow-writes --second-portal 198.51.100.10 \\
	iscsi://192.0.2.10/iqn.2026-11.com.example:cluster1/0
$ holdfast doctor --json URL | jq -r '.checks[] | select(.verdict == "fail") | .name'
```

# SEE ALSO

*holdfast*(8), *holdfastd*(8)
