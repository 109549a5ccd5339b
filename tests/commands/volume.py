# SPDX-License-Identifier: Apache-2.0
"""A command test whose LUNs can be on a small file system of their own."""
import os
import subprocess

from command import CommandTest, soon

MIB = 1 << 20


class VolumeTest(CommandTest):
    def mount(self, kind, mib):
        """Returns the directory of a new tmpfs or XFS."""
        path, image = self.dir / kind, self.dir / f"{kind}.fs"
        path.mkdir()
        script = (f"mount -t tmpfs -o size={mib}M none {path}" if kind == "tmpfs" else
                  f"truncate -s {mib}M {image} && mkfs.xfs -q -m reflink=1 {image} && mount -o loop {image} {path}")
        done = subprocess.run(script, shell=True, capture_output=True, text=True, check=False)
        if done.returncode:
            print(f"SKIP {self.id()}: no {kind} can be mounted: {done.stderr}")
            self.skipTest(done.stderr)
        self.addCleanup(subprocess.run, ["umount", "--lazy", path], check=True)
        return path

    def crash(self):
        self.daemon.kill()
        self.start_daemon()

    def jobs_end(self):
        soon(lambda: not any((lun["snapshots"] or {}).get("running") for lun in self.luns().values()))


def overwrite(path, mib, at=0):
    with open(os.open(path, os.O_WRONLY | os.O_CREAT), "wb", buffering=0) as file:
        file.seek(at * MIB)
        file.write(os.urandom(mib * MIB))
        os.fsync(file.fileno())
