# SPDX-License-Identifier: Apache-2.0
"""Judges the counts of a month (month_fixture.py): against limits, and against the previous release. A count that is absent is 0.

CHANGES.md explains a count that has become worse with an entry for users, which ends with the count's name and the most it may be:

    - Thin files have more extents, because ... <!-- month: extents of thin <= 2000 -->
"""
import re

# Any other count must be 0: errors at hosts, refused commands, problems, alerts, idle reactors, missing snapshots and failed backups.
LIMITS = {
    # A loop device needs a flush in place of FUA. A write that allocates also commits XFS's log, with a flush before and after.
    "flushes per write to volume": 1,
    "flushes per write to quorum": 2,
    "flushes per write to csv": 2,
    "flushes per write to thin": 2,
    # A write has 36 KiB on average, and XFS allocates 128 KiB for it.
    "space per byte written to csv": 5,
    "space per byte written to thin": 5,
    # Each of about 750 writes can cut an extent in three.
    "extents of csv": 1700,
    "extents of thin": 1700,
    # The busiest day has 260 writes, of which half touch two blocks of 64 KiB.
    "MiB sent by a backup": 24,
}


def beyond_limits(counts):
    return {name: count for name, count in counts.items() if count > LIMITS.get(name, 0)}


def explained(changes, release):
    """The counts that the text of CHANGES.md allows since that release."""
    newer, heading, _ = changes.partition(f"\n## {release}\n")
    if not heading or newer.count("\n## ") > 1:
        raise ValueError(f"{release} is not the previous release in CHANGES.md")
    entries = re.findall(r"^- [^<\s].*(?:\n  .*)*", newer, re.M)
    return {name: float(most) for entry in entries for name, most in re.findall(r"<!-- month: (.+?) <= ([\d.]+) -->", entry)}


def regressions(previous, counts, allowed):
    """The counts that are a fifth worse or more, each with its previous and present value."""
    return {name: (previous.get(name, 0), count) for name, count in counts.items()
            if count * 5 >= previous.get(name, 0) * 6 and count > allowed.get(name, 0)}
