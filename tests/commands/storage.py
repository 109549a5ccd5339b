# SPDX-License-Identifier: Apache-2.0
"""The choice of storage: `storage list`, warnings, and what the daemon's user is given."""
import fcntl
import json
import os
import pathlib
import shutil
import struct
from unittest import mock

from command import IQN, ISCSI_PORT, PROGRAMS, CommandTest, main, soon
from storage_fixture import Drives, mount_dead, run

LINK = "/dev/disk/by-id/wwn-0"
RULE_1 = {"99-holdfast-9784ea82-disk!by-id!wwn-0.rules": """\
# Written by 'holdfast', which removes it with the LUN.
SUBSYSTEM=="block", SYMLINK=="disk/by-id/wwn-0", OWNER="nobody"
"""}
MARK_1 = {"64-holdfast-9784ea82-disk!by-id!wwn-0.rules": """\
# Written by 'holdfast', which removes it with the LUN.
SUBSYSTEM=="block", SYMLINK=="disk/by-id/wwn-0", ENV{HOLDFAST_PATH}="/dev/disk/by-id/wwn-0", \
ENV{HOLDFAST_CONFIG}="/etc/holdfast/holdfast.yaml"
"""}
QEMU_DENIES_WRITES = 201  # the byte that it locks


class NewServer(CommandTest):
    def setUp(self):
        self.need_mounts()
        self.make_directory()
        self.dir.chmod(0o755)
        self.config, self.socket = self.dir / "config/holdfast.yaml", self.dir / "socket/control.sock"
        for name in "etc", "run":
            (self.dir / name).mkdir()
        for name in "passwd", "group", "mke2fs.conf":
            shutil.copy(f"/etc/{name}", self.dir / "etc")
        for name in "etc", "run":
            run("mount", "--no-mtab", "--bind", self.dir / name, f"/{name}")
            self.addCleanup(run, "umount", "--no-mtab", "--lazy", f"/{name}")
        self.drives = Drives(self, pathlib.Path("/"), self.dir, 2)
        self.drive, self.second = self.drives.paths
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.dir}:{os.environ['PATH']}"))

    def init(self, *options, user=("--user=nobody",)):
        return self.bare("init", "--json", "--platform=kvm", f"--host=a={IQN}:a", "--network=127.0.0.1/8", f"--port={ISCSI_PORT}",
                         *user, f"--config={self.config}", f"--socket={self.socket}", f"--state-dir={self.dir}/state",
                         f"--data-dir={self.dir}/data", *options)

    def serve(self, *options, wrapper=()):
        done = self.init(*options)
        self.assertEqual(done.status, 0, done)
        self.config.write_text(self.config.read_text().replace("64M", "1M") + "reactors: 1\nlimits: {buffers: 128M}\n")
        self.make_daemon(wrapper)
        self.start_daemon()

    def stores(self):
        return {store["name"]: store for store in self.list_storage("--json").json()["stores"]}

    def list_storage(self, *options):
        done = (self.holdfast if self.socket.exists() else self.bare)("storage", "list", *options)
        self.assertEqual(done.status, 0, done)
        return done

    def file_system(self, *mkfs):
        run(*mkfs, "-q", self.second)
        return self.drives.mount(self.dir / "new disk", self.second)


class Setup(NewServer):
    def test_the_list(self):
        point = self.file_system("mkfs.xfs")
        stores = self.stores()
        order = [str(point), self.drive, "/", self.second]
        self.assertEqual([name for name in stores if name in order], order)
        self.assertEqual([(stores[name]["path"], stores[name]["system"]) for name in order[:3]],
                         [(f"{point}/holdfast", False), (LINK, False), ("/srv/holdfast", True)])
        self.assertRegex(" ".join(stores[str(point)]["notes"]), "direct I/O.*only for changes.*reboot")
        (self.dir / "etc/fstab").write_text(f"{self.second} {self.dir}/new\\040disk xfs defaults\n")
        self.assertIn("add nofail,x-systemd.before=holdfast.service", self.stores()[str(point)]["notes"][-1])
        (self.dir / "etc/fstab").write_text(f"{self.second} {self.dir}/new\\040disk xfs _netdev\n")
        self.assertIn("Add nofail to", self.stores()[str(point)]["notes"][-1])
        (self.dir / "etc/fstab").write_text(f"{self.second} {self.dir}/new\\040disk xfs nofail\n")
        self.assertRegex(self.list_storage().out, rf"(?s)new disk: [^\n]*for changes.\n.*{self.second}: Not available.*mounted on")
        run("mount", "--no-mtab", "-o", "remount,ro", point)
        self.assertEqual(self.stores()[str(point)]["obstacle"], "it is read-only")

    def test_a_device_and_a_new_file_system(self):
        options = f"--disk=raw={self.drive}", "--disk=a=200M", f"--data-dir={self.file_system('mkfs.xfs')}/holdfast"
        self.assertEqual(self.init(*options, "--dry-run").json()["warnings"], [])
        self.assertIn("can grow to 400M", self.init(*options, "--disk=b=200M", "--dry-run").json()["warnings"][0])
        self.assertEqual(self.drives.given(), [])
        self.serve(*options)
        self.assertEqual({lun["state"] for lun in self.luns().values()}, {"ready"})
        self.assertIn(LINK, self.config.read_text())
        self.text("target", "remove", "--force", "data")
        self.assertEqual(self.drives.given(), [])

    def test_the_rule_of_a_release(self):
        """Later versions must find these files by their names. RULE_1 is that of 0.6.0."""
        self.config = pathlib.Path("/etc/holdfast/holdfast.yaml")
        self.serve(f"--disk=raw={self.drive}", "--keep-data=raw")
        self.assertEqual({rule.name: rule.read_text() for rule in self.drives.rules.iterdir()}, RULE_1 | MARK_1)
        self.text("lun", "remove", "--force", "raw")
        self.assertEqual(self.drives.given(), [])

    def test_a_file_system_that_hangs(self):
        mount_dead(self, self.dir / "data")
        self.assertIn("does not answer", self.init("--disk=a=1M").err)

    def test_data_does_not_make_the_daemon_root(self):
        with open("/etc/passwd", "a") as users:
            users.write("holdfast:x:64999:64999::/:/bin/false\n")
        run("mkswap", "-q", self.drive)
        self.drives.add_partition(1)
        done = self.init(f"--disk=a={self.drive}", f"--disk=b={self.second}", "--keep-data=a", "--keep-data=b", user=())
        self.assertEqual(done.status, 0, done)
        self.assertRegex(self.config.read_text(), "(?m)^user: holdfast")
        self.assertEqual((self.drives.given(), self.drives.protected()), ([0, 1], [0, 1]))

    def test_a_failure_gives_nothing_away(self):
        run("mkswap", "-q", self.second)
        self.assertIn("contains data (swap)", self.init(f"--disk=a={self.drive}", f"--disk=b={self.second}").err)
        self.assertIn("expected a name of", self.init(f"--disk=CSV 2={self.drive}").err)
        self.assertIn("udev rule", self.init(f"--disk=a={self.drive}", "--failover").err)
        self.drives.mount(self.config.parent, "-t", "tmpfs", "-o", "ro,mode=755", "tmpfs")
        self.assertIn("cannot create", self.init(f"--disk=a={self.drive}").err)
        self.assertEqual(self.drives.given(), [])


class Running(NewServer):
    def setUp(self):
        super().setUp()
        self.serve("--disk=vms=1M")
        self.add = "lun", "add", "data", "raw", f"path={self.drive}"

    def is_not_taken(self, why, code="backend"):
        self.assertIn(why, self.stores()[self.drive]["obstacle"])
        self.assertIn(why, self.refused(1, code, *self.add))
        self.assertEqual(self.drives.given(), [])

    def test_the_rule_lives_as_long_as_the_lun(self):
        self.assertEqual((self.json(*self.add, "--dry-run")["warnings"], self.drives.given()), ([], []))
        self.text(*self.add, "--keep-data")
        self.text("lun", "add", "data", "other", f"path={self.second}", "--keep-data")
        self.assertEqual(self.luns()["raw"]["state"], "ready")
        (self.dir / "alias").symlink_to(LINK)
        for command in ("lun rename raw new", "lun remove new --dry-run", "lun offline new", f"lun set new path={self.dir}/alias --force",
                        f"lun set new path={self.drive} --force"):
            self.text(*command.split())
            self.assertEqual(self.drives.given(), [0, 1], command)
            self.assertEqual(self.drives.protected(), [0, 1], command)
        os.rename(self.drive, "/dev/detached")
        self.text("lun", "set", "vms", "iops=1000")
        os.rename("/dev/detached", self.drive)
        self.assertEqual(self.drives.given(), [0, 1])
        self.text("lun", "remove", "--force", "new")
        self.assertEqual((self.drives.given(), self.drives.protected()), ([1], [1]))

    def test_the_rule_of_another_configuration_stays(self):
        rule = self.drives.rules / "99-holdfast-00000000-other.rules"
        rule.touch()
        self.text("lun", "set", "vms", "iops=1000")
        self.assertTrue(rule.exists())

    def test_a_failure_is_undone(self):
        for options in [], ["--dry-run"]:
            self.assertIn("enlarge the device", self.refused(1, "backend", *self.add, "size=1G", *options))
            self.assertEqual(self.drives.given(), [])
        (self.dir / "udevadm").write_text("#!/bin/sh\n")
        self.assertIn("udev has not given", self.refused(1, "backend", *self.add))
        self.assertEqual(self.drives.given(), [])

    def test_a_device_in_use(self):
        with open(os.open(self.drive, os.O_RDONLY | os.O_EXCL), "rb"):
            self.is_not_taken("in use")
        for mkfs, kind in ("mkswap", "swap"), ("mkfs.xfs", "xfs"):
            run(mkfs, "-q", self.drive)
            self.is_not_taken(f"contains data ({kind})", "refused")
            run("fallocate", "--punch-hole", "--length=320M", self.drive)
        for record, why in (("", "no name"), ("S:disk/by-id/wwn-1\n", "no name"),
                            ("S:disk/by-id/wwn-0\nE:ID_PART_ENTRY_TYPE=21686148-6449-6e6f-744e-656564454649\n", "partition type")):
            self.drives.record(0, record)
            self.is_not_taken(why)
        self.drives.record(0, "S:disk/by-id/wwn-0\nE:ID_PART_ENTRY_TYPE=0x83\n")
        self.assertIsNone(self.stores()[self.drive]["obstacle"])
        run("mount", "--no-mtab", "--bind", "/bin/false", "/sbin/wipefs")
        self.addCleanup(run, "umount", "--no-mtab", "/sbin/wipefs")
        self.is_not_taken("cannot be checked", "refused")
        self.text("lun", "add", "data", "old", f"path={LINK}", "online=off", "readonly=on")
        self.is_not_taken("belongs to LUN old")

    def test_a_device_in_use_without_a_claim(self):
        with open(self.drive, "r+b"):
            self.is_not_taken(f"open in process {os.getpid()}")
        with open(self.drive, "rb") as reader:
            self.assertIsNone(self.stores()[self.drive]["obstacle"])
            fcntl.fcntl(reader, fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", fcntl.F_RDLCK, 0, QEMU_DENIES_WRITES, 1, 0))
            self.is_not_taken("in use")

    def test_an_image_and_a_readonly_device(self):
        pathlib.Path(self.drive).write_bytes(b"QFI\xfb\0\0\0\3")
        self.assertIn("a disk image", self.stores()[self.drive]["obstacle"])
        self.assertIn("contains data", self.refused(1, "refused", *self.add))
        self.addCleanup(run, "blockdev", "--setrw", self.drive)
        run("blockdev", "--setro", self.drive)
        self.is_not_taken("read-only")

    def test_data_without_a_signature(self):
        self.assertTrue(self.stores()[self.drive]["blank"])
        for offset in 70000, 160 << 20, (320 << 20) - 1:
            run("blkdiscard", self.drive)
            with open(self.drive, "r+b") as drive:
                os.pwrite(drive.fileno(), b"x", offset)
            self.assertIn("data of an unknown kind", self.refused(1, "refused", *self.add))
        self.drives.record(0, "S:disk/by-id/wwn-0\nE:ID_MODEL=Model 1\nE:ID_SERIAL_SHORT=S1\n")
        store = self.stores()[self.drive]
        self.assertEqual([store[key] for key in ("blank", "obstacle", "model", "serial")], [False, None, "Model 1", "S1"])
        self.text(*self.add, "--erase")
        self.assertEqual(self.stores()[self.drive]["lun"], "raw")

    def test_partitions(self):
        part = self.drives.add_partition(0)
        self.is_not_taken("it has partitions", "refused")
        for served, other in (self.drive, part), (part, self.drive):
            self.text("lun", "add", "data", "old", f"path={served}", "online=off", "--keep-data")
            self.assertIn("LUN old", self.stores()[other]["obstacle"])
            self.text("lun", "remove", "--force", "old")

    def test_a_removed_lun_gets_its_device_again(self):
        self.text(*self.add, "--keep-data")
        wwid = self.luns()["raw"]["naa"]
        self.text("lun", "remove", "--force", "raw")
        for drive in self.drives.paths:
            run("mkswap", "-q", drive)
        for name, drive in ("other", self.drive), ("raw", self.second):
            self.assertIn("contains data", self.refused(1, "refused", "lun", "add", "data", name, f"path={drive}"))
        with open(os.open(self.drives.add_partition(0), os.O_RDONLY | os.O_EXCL), "rb"):
            self.assertIn("in use", self.refused(1, "backend", *self.add))
        self.text(*self.add, "--dry-run")
        self.assertEqual(self.drives.given(), [])
        self.text(*self.add)
        self.assertEqual((self.luns()["raw"]["state"], self.luns()["raw"]["naa"], self.drives.given()), ("ready", wwid, [0]))

    def test_a_device_without_a_serial_number(self):
        self.add += ("--keep-data",)
        os.renames(LINK, "/dev/disk/by-path/slot-0")
        self.drives.record(0, "S:disk/by-path/slot-0\n")
        self.assertIn("another disk in its slot", self.text(*self.add))
        self.assertEqual((self.drives.given(), self.drives.protected()), ([0], []))

    def test_a_file_system_that_hangs(self):
        dead = self.dir / "dead"
        self.text("lun", "add", "data", "cd", f"path={dead}/cd.iso", "online=off")
        self.text(*self.add)
        mount_dead(self, dead)
        self.text("lun", "add", "data", "new", f"path={dead}/", "size=1M", "online=off")
        self.text("lun", "set", "vms", "iops=1000")

    def test_a_device_that_the_user_has_may_contain_data(self):
        run("mkswap", "-q", self.drive)
        shutil.chown(self.drive, "nobody")
        self.assertIn("contains data (swap)", self.refused(1, "refused", *self.add))
        self.text(*self.add, "--keep-data")
        self.text("lun", "remove", "--force", "raw")
        self.assertEqual(pathlib.Path(self.drive).owner(), "nobody")

    def test_a_new_file_system(self):
        add = "lun", "add", "data", "thin", f"path={self.dir}/new disk/holdfast/"
        (self.dir / "new disk").mkdir()
        self.assertIn("mounted?", self.refused(1, "backend", *add, "size=1M"))
        point = self.file_system("mkfs.xfs", "-m", "reflink=0")
        self.assertIn("Each snapshot is a full copy.", self.stores()[str(point)]["notes"])
        self.refused(1, "backend", *add[:-1], f"path={point}/typo/", "size=1M")
        for options in [], ["--dry-run"]:
            self.assertIn("more space", self.refused(1, "backend", *add, "size=1G", "preallocate=on", *options))
        self.assertRegex("".join(self.json(*add, "size=2G", "--dry-run")["warnings"]), "^LUN thin can grow to 2G.*full$")
        self.assertEqual(list(point.iterdir()), [])
        (point / "holdfast/foreign").mkdir(parents=True)
        for options in [], ["--dry-run"]:
            self.refused(1, "backend", *add, "size=1M", *options)
        (point / "holdfast/foreign").rmdir()
        self.assertEqual(self.json(*add, "size=100M")["warnings"], [])
        # With a long TMPDIR, the disk's mark does not fit into the inode, and takes a block.
        self.assertRegex(self.text(*add[:3], "more", add[4], "size=200M", "--dry-run"), r"200M and the other thin disks by 100(\.0)?M")
        self.assertEqual(self.stores()[str(point)]["promised"], (100 << 20) - (point / "holdfast/thin.img").stat().st_blocks * 512)
        self.assertEqual((point.owner(), (point / "holdfast/thin.img").owner()), ("root", "nobody"))
        self.assertIn("WARNING: LUN thin can grow to 20G", self.text("lun", "resize", "thin", "20G"))
        self.assertEqual(self.json("status")["store_warnings"], [])
        self.text("lun", "resize", "thin", "40G")
        soon(lambda: [warning["kind"] for warning in self.json("status")["store_warnings"]] == ["store_too_small"])


class Protection(NewServer):
    """With a daemon that runs as root. kernel/whole-drives has real udev, LVM and md. The drives are bare."""

    def serve(self, *options, **keywords):
        kept = [f"--keep-data={option.split('=')[1]}" for option in options if option.startswith("--disk=") and "=/dev/" in option]
        super().serve(*options, *kept, **keywords)

    def obstacle(self):
        [device] = self.json("storage", "protect")["devices"]
        self.assertEqual(self.drives.protected(), [] if device["obstacle"] else [0])
        return device["obstacle"]

    def forget(self):
        for rule in self.drives.rules.iterdir():
            rule.unlink()

    def replace_pvs(self):
        pvs = self.dir / "sbin/pvs"
        pvs.parent.mkdir()
        pvs.touch(0o755)
        self.drives.mount("sbin", "--bind", pvs.parent)
        return pvs

    def clashes(self, pvs, *members):
        """The LUNs with a name clash, if LVM finds these members: (device, UUID of the group, its name)."""
        rows = [dict(zip(("pv_name", "vg_uuid", "vg_name"), member)) for member in members]
        pvs.write_text(f"""#!/bin/sh\ncase $* in *vg_name*) echo '{json.dumps({"report": [{"pv": rows}]})}' ;; esac\n""")
        devices = self.json("storage", "protect")["devices"]
        return [device["lun"] for device in devices if "the name of one of the server's" in (device["obstacle"] or "")]

    def test_only_what_the_server_does_not_need(self):
        self.serve("--disk=vms=1M", "--user=root")
        run("mkfs.ext4", "-q", self.drive)
        with open(os.open(self.drive, os.O_RDONLY | os.O_EXCL), "rb"):
            self.text("lun", "add", "data", "mistake", f"path={LINK}", "--force", "--keep-data")
            self.assertIn("has not been served", self.obstacle())
            self.text("lun", "remove", "--force", "mistake")
        self.text("lun", "add", "data", "old", f"path={LINK}", "--keep-data")
        self.assertEqual((self.drives.given(), self.drives.protected()), ([], [0]))
        self.text("lun", "rename", "old", "raw")
        self.forget()
        self.assertIsNone(self.obstacle())

        os.renames("/dev/disk/by-id/wwn-1", "/dev/disk/by-uuid/other")
        os.symlink(self.drives.add_partition(0), "/dev/disk/by-uuid/1")
        for source, why in (LINK, "/etc/fstab refers to it"), ('UUID="1"', "/etc/fstab refers to it"), ("UUID=other", None):
            (self.dir / "etc/fstab").write_text(f"{source} /mnt ext4 nofail\n")
            self.assertEqual(self.obstacle(), why)
        self.drives.record(1, "S:disk/by-id/wwn-0\n")
        self.assertIn("same serial number", self.obstacle())
        self.drives.record(1, "S:disk/by-id/wwn-01\n")
        run("mount", "--no-mtab", "-o", "remount,ro", self.drives.rules)
        self.assertIn("cannot create", self.refused(1, "file", "storage", "protect"))
        run("mount", "--no-mtab", "-o", "remount,rw", self.drives.rules)
        self.assertIsNone(self.obstacle())

        self.text("lun", "offline", "raw")
        self.assertIsNone(self.obstacle())
        self.drives.mount(self.dir / "mounted", self.drive)
        run("mount", "--no-mtab", "-o", "remount,ro", self.drives.rules)
        self.assertIn("stays", self.refused(1, "file", "storage", "protect"))
        run("mount", "--no-mtab", "-o", "remount,rw", self.drives.rules)
        self.assertIsNotNone(self.obstacle())

    def test_the_forms_of_fstab(self):
        self.serve(f"--disk=vms={LINK}", "--user=root")
        partition = self.drives.add_partition(0)
        for source, link in (("LABEL=my\\040data", "label/my\\x20data"), ("LABEL=/srv", "label/\\x2fsrv"), ("LABEL='Büro'", "label/Büro"),
                             ('PARTLABEL="a,b"', "partlabel/a\\x2cb"), ("PARTUUID=1-01", "partuuid/1-01"), ("ID=ata-x,y", "id/ata-x,y"),
                             ("LABEL=a\\x20b", "label/a\\x20b")):
            with self.subTest(source):
                (self.dir / "etc/fstab").write_text(f"{source} /mnt ext4 nofail\n")
                self.assertIsNone(self.obstacle())
                path = pathlib.Path(f"/dev/disk/by-{link}")
                path.parent.mkdir(exist_ok=True)
                path.symlink_to(partition)
                self.assertEqual(self.obstacle(), "/etc/fstab refers to it")

    def test_further_signs_of_need(self):
        self.serve(f"--disk=raw={LINK}", "--user=root")
        partition, swaps = self.drives.add_partition(0), self.dir / "swaps"
        swaps.write_text(f"Filename Type Size Used Priority\n{partition} partition 4092 0 -2\n")
        run("mount", "--no-mtab", "--bind", swaps, "/proc/swaps")
        self.addCleanup(run, "umount", "--no-mtab", "/proc/swaps")
        self.assertIn("swap space", self.obstacle())
        swaps.write_text("")

        self.text("lun", "offline", "raw")
        self.assertEqual(self.obstacle(), "the LUN is offline")
        self.text("lun", "add", "data", "part", f"path={partition}", "online=off", "--force", "--keep-data")
        self.text("lun", "online", "raw")
        self.assertIn("another LUN is stored on it", self.text("storage", "protect"))
        self.assertEqual(self.drives.protected(), [])
        self.text("lun", "remove", "--force", "part")

        pvs = self.replace_pvs()
        self.drives.record(0, "S:disk/by-id/wwn-0\nE:ID_FS_TYPE=LVM2_member\n")
        group = json.dumps({"report": [{"pv": [{"pv_name": path, "vg_uuid": "own"} for path in self.drives.paths]}]})
        for script, why in (f"echo '{group}'", "a drive that is no LUN"), ("exit 5", "'pvs' has failed"):
            pvs.write_text(f"#!/bin/sh\n{script}\n")
            self.assertIn(why, self.obstacle())

    def test_a_group_with_a_name_of_the_server(self):
        self.serve(f"--disk=raw={LINK}", "--user=root")
        partition, pvs = self.drives.add_partition(0), self.replace_pvs()
        host, server = (self.drive, "1", "pve"), (self.second, "2", "pve")
        for members, luns in (([host, server], ["raw"]),
                              ([server, (partition, "1", "pve")], ["raw"]),
                              ([host, (self.second, "2", "pve2")], []),
                              ([host, ("[unknown]", "2", "pve")], []),
                              ([(self.drive, "", ""), (self.second, "", "")], []),
                              ([server, (self.drives.add_partition(1), "3", "pve")], [])):
            self.assertEqual(self.clashes(pvs, *members), luns, members)
            self.assertEqual(self.drives.protected(), [0])
        self.assertEqual(self.clashes(pvs, (self.drive, "2", "pve"), server), [])  # the server's own group

    def test_a_boot_has_taken_the_volume_of_a_host(self):
        self.serve(f"--disk=raw={LINK}", "--user=root")
        (self.dir / "etc/fstab").write_text(f"{LINK} /mnt ext4 nofail\n")
        self.assertEqual(self.clashes(self.replace_pvs(), (self.drive, "1", "pve"), (self.second, "2", "pve")), ["raw"])
        self.assertIn("/etc/fstab refers to it; also, a volume group", self.obstacle())

    def test_names_that_cannot_be_checked(self):
        self.serve(f"--disk=raw={LINK}", "--user=root")
        pvs = self.replace_pvs()
        self.clashes(pvs)
        self.assertEqual(self.holdfast("storage", "protect").err, "")
        pvs.write_text("#!/bin/sh\nexit 5\n")
        done = self.holdfast("storage", "protect")
        self.assertEqual((done.status, "were not checked" in done.err), (0, True), done)
        pvs.unlink()  # a server without LVM
        self.assertEqual(self.holdfast("storage", "protect").err, "")

    def test_two_hosts_with_one_group_name(self):
        self.serve(f"--disk=raw={LINK}", "--disk=other=/dev/disk/by-id/wwn-1", "--user=root")
        self.assertEqual(self.clashes(self.replace_pvs(), (self.drive, "1", "pve"), (self.second, "2", "pve")), [])

    def test_no_needless_wait_for_lvm(self):
        self.serve("--disk=vms=1M", "--user=root")
        self.replace_pvs().write_text(f"#!/bin/sh\n: >{self.dir}/asked\n")
        self.text("storage", "protect")
        self.assertFalse((self.dir / "asked").exists())
        self.text("lun", "add", "data", "raw", f"path={LINK}", "--keep-data")
        (self.dir / "asked").unlink(missing_ok=True)
        self.text("lun", "set", "raw", "iops=1000")
        self.assertFalse((self.dir / "asked").exists())

    def test_a_drive_that_appears_after_the_boot(self):
        self.serve(f"--disk=raw={LINK}", "--user=root")
        os.unlink("/run/holdfast-protect")
        os.unlink(LINK)
        self.drives.record(0, "S:disk/by-id/wwn-0\n")
        self.assertEqual(self.json("storage", "protect")["devices"], [])
        os.symlink(self.drive, LINK)
        run("udevadm", "trigger", LINK)
        self.assertIn("ID_FS_TYPE=holdfast", "".join(record.read_text() for record in pathlib.Path("/run/udev/data").iterdir()))

    def test_a_readonly_lun(self):
        self.serve("--disk=vms=1M", "--user=root")
        self.text("lun", "add", "data", "raw", f"path={LINK}", "readonly=on")
        self.assertIsNone(self.obstacle())
        self.drives.record(0, "S:disk/by-id/wwn-0\n")
        (self.dir / "udevadm").write_text("#!/bin/sh\n")
        self.assertIn("udev does not apply", self.text("storage", "protect"))

    def test_the_rule_follows_the_path(self):
        self.serve(f"--disk=raw={LINK}", "--user=root")
        os.symlink(self.drive, "/dev/bay $1")
        self.text("lun", "set", "raw", "path=/dev/bay $1", "--force")
        [rule] = self.drives.rules.iterdir()
        self.assertIn('ENV{HOLDFAST_PATH}="/dev/bay..1"', rule.read_text())

    def test_a_configuration_that_no_rule_can_name(self):
        self.config = self.dir / "100%.yaml"
        self.serve(f"--disk=raw={LINK}", "--user=root")
        self.assertIn("special character", self.obstacle())

    def test_two_servers(self):
        volume = self.file_system("mkfs.ext4")
        self.config = volume / "holdfast.yaml"
        self.serve(f"--disk=raw={LINK}", "--user=root", "--failover", f"--state-dir={volume}/state", f"--data-dir={volume}/data",
                   wrapper=["sh", "-c", 'exec "$@" --failover', "sh"])
        self.text("lun", "set", "raw", "iops=1000")
        self.assertIn("other server", self.refused(1, "refused", "storage", "protect"))
        self.assertEqual(self.drives.protected(), [])


class BackupDestination(NewServer):
    def setUp(self):
        super().setUp()
        self.serve("--disk=vms=1M")

    def partition(self, n, index):
        path = self.drives.add_partition(n, index)
        run("mkfs.ext4", "-q", path)
        return self.drives.mount(self.dir / f"{n}-{index}", path)

    def warning(self, luns, point):
        """Of a preview, for which the directory does not exist yet."""
        done = self.holdfast("backup", "add", "job", f"luns={luns}", f"to={point}/new backups", "--dry-run")
        self.assertEqual(done.status, 0, done)
        return done.err

    def test_warnings(self):
        own, beside, apart = self.partition(0, 1), self.partition(0, 2), self.partition(1, 1)
        self.text("lun", "add", "data", "thin", f"path={own}/holdfast/", "size=1M")
        self.text("lun", "add", "data", "raw", f"path={self.drives.add_partition(0, 3)}", "online=off")
        self.text("lun", "add", "data", "absent", "path=/not mounted/absent.img", "online=off")
        self.assertEqual(self.warning("vms,thin,raw,absent", apart), "")
        self.assertIn("on the file system of LUN thin", self.warning("raw,thin", own))
        for lun in "thin", "raw":
            self.assertIn(f"shares a drive with LUN {lun}", self.warning(f"vms,{lun}", beside))
        self.assertRegex(self.warning("absent,thin", "/not mounted"), "on the system disk.*Is a mount missing")

    def test_other_disks_for_a_job(self):
        own = self.partition(0, 1)
        self.text("lun", "add", "data", "thin", f"path={own}/holdfast/", "size=1M")
        self.text("backup", "add", "job", "luns=vms", f"to={own}/backups", "manual=on")
        for key, warns in ("targets=data", True), ("exclude=thin", False), ("exclude=", True), ("luns=thin", True), ("manual=on", False):
            done = self.holdfast("backup", "set", "job", key)
            self.assertEqual((done.status, "LUN thin" in done.err), (0, warns), (key, done))

    def test_no_directory_on_a_drive(self):
        self.assertIn("is in memory", self.warning("vms", "/dev"))
        self.assertIn("is in memory", self.warning("vms", self.drives.mount(self.dir / "ram", "-t", "ramfs", "ramfs")))
        for path in self.drive, self.config, self.config / "below":
            self.assertIn("expected a directory", self.refused(1, "refused", "backup", "add", "job", "luns=vms", f"to={path}"))

    def test_subvolumes_are_one_file_system(self):
        top = self.file_system("mkfs.btrfs")
        run("btrfs", "subvolume", "create", top / "backups")
        self.text("lun", "add", "data", "thin", f"path={top}/holdfast/", "size=1M")
        self.assertIn("on the file system of LUN thin", self.warning("thin", top / "backups"))

    def test_another_partition_of_the_system_disk(self):
        root, beside = self.partition(0, 1), self.partition(0, 2)
        in_root = 'for d in /*/; do mkdir -p "$0$d"; mount --no-mtab --rbind "$d" "$0$d"; done; exec chroot "$0" "$@" 2>&1'
        text = run("unshare", "--mount", "sh", "-ec", in_root, root, PROGRAMS / self.CLI, "--socket", self.socket,
                   "backup", "add", "job", "luns=vms", f"to={beside}", "--dry-run")
        self.assertRegex(text, "on the system disk.*operating system\n")

    def test_another_server(self):
        done = self.holdfast("backup", "add", "job", "luns=vms", "to=backup@127.0.0.1:/backups", "--dry-run")
        self.assertEqual((done.status, done.err), (0, ""))


class DataDirectory(NewServer):
    def test_it_has_the_snapshots_of_a_device(self):
        self.config.parent.mkdir()
        self.write_configuration()
        self.make_daemon()
        self.start_daemon()
        self.text("config", "set", f"data_dir={self.dir}/first")
        self.text("lun", "add", "kvm", "raw", f"path={LINK}", "online=off")
        self.assertIn("are not moved", self.refused(1, "needs_force", "config", "set", f"data_dir={self.dir}/second"))


class RootFileSystem(CommandTest):
    """The daemon's root file system has 100M, and otherwise the same directories."""
    SMALL_ROOT = """mount -t tmpfs -o size=100M,mode=755 tmpfs /mnt
        for d in /*/; do [ $d = /mnt/ ] || { mkdir /mnt$d; mount --rbind $d /mnt$d; }; done
        mkdir /mnt/small; exec chroot /mnt "$@" """

    def make_daemon(self, environment=()):
        self.need_mounts()
        super().make_daemon(["unshare", "--mount", "sh", "-ec", self.SMALL_ROOT, "sh"])

    def problems(self):
        return [problem["subject"] for problem in self.json("status")["problems"] if problem["kind"] == "store_too_small"]

    def test_warnings(self):
        self.assertNotIn("system disk", self.text("lun", "add", "kvm", "big", "path=/small/", "size=1G"))
        self.assertEqual(self.problems(), [])
        self.assertIn("on the system disk", self.text("lun", "resize", "big", "1025M"))
        soon(lambda: self.problems() == ["big"])
        run("nsenter", "--mount", f"--target={self.daemon.process.pid}", "mount", "--no-mtab", "-o", "remount,size=103M", "/mnt")
        soon(lambda: not self.problems())


if __name__ == "__main__":
    main()
