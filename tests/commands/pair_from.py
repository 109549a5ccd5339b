# SPDX-License-Identifier: Apache-2.0
"""`holdfast init --from`: a single server, or a backup, becomes a pair. tests/cluster/pair-convert.sh has the real DRBD and Pacemaker.
HF_STORE=1 writes the fixture of volume.json."""
import json
import os
import re
import shlex
import shutil
import subprocess

from command import IQN, PROGRAMS, main
from manual import guide, with_options
from pair_fixture import DRBD, RECORD, TOP, VOLUME, InitTest, listening

PAIR = DRBD | {"platform": [], "host": [], "disk": [], "network": ["10.77.1.100/24"]}
FILES, BACKUP = PAIR | {"from": ["/srv/single"]}, PAIR | {"from": ["/srv/backup"]}
PROGRESS, STORED = "/etc/holdfast/pair.recovery/volume.json", TOP / "tests/commands/pair-volume-1.json"
LOSS = "--accept-data-loss"
OTHER_PORT = "10.77.1.100:3260=10.77.1.100:3270"
CONFIG = f"""\
data_dir: /srv/holdfast
reactors: 1
limits: {{buffers: 128M}}
portals: [{{name: net, listen: "10.77.1.100:3260"}}]
hosts: [{{name: h, initiators: ["{IQN}:h"], auth: {{user: h, secret: secret-of-the-host}}}}]
targets:
  - name: {IQN}:data
    hosts: [h]
    luns:
      - {{lun: 0, name: vms, path: /srv/holdfast/vms.img, size: 1M, write_cache: on}}
      - {{lun: 1, name: api, path: /srv/holdfast/pve/api.img, size: 1M}}
"""
# With a scan, as after a restart.
LOGIN = ("address 10.77.1.100", f"login {IQN}:data {IQN}:h h secret-of-the-host", "ask 0 0 120000002400",
         "ask 0 0 a00000000000000010000000", "ask 0 0 120183010000", *["ready 0 0"] * 3, "ask 0 0 25000000000000000000")
READ = ("ask 0 0 28000000000000000100", "ask 0 0 5e000000000000010000")
KEY = "0000000000000005"


def host(*actions):
    return f"printf '%s\\n' {shlex.join((*LOGIN, *actions, 'logout 0'))} | python3 -S {TOP}/tests/daemon/nexus.py 3260"


class From(InitTest):
    def setUp(self):
        super().setUp()
        self.stand_in("holdfastd", f'exec {PROGRAMS}/holdfastd "$@"')
        self.stand_in("cp", f"""case $* in *.incoming) echo cp "$@" >> "$SERVER/calls" ;; esac
            case $* in *"${{CUT:-none}} /srv/holdfast/.incoming") echo half > /srv/holdfast/.incoming; kill -KILL $PPID; exit ;; esac
            {shutil.which("cp")} "$@" && eval "$MEANWHILE" """)

    def serve(self, options, commands, before=":"):
        return self.succeeded(self.a.holdfast(through="true", before=f"""{before}
            holdfastd {options} 2> /run/log & trap "kill $!" EXIT
            until holdfast status --counts 2> /dev/null | tr '\\n' ' ' | grep -E 'served ([0-9]+)' | grep -qvE 'opening [1-9]'; do
                kill -0 $! || {{ cat /run/log; false; }}; sleep 0.05
            done
            {commands}
            trap - EXIT; kill $!; wait"""))

    def single_server(self, more="", before=":"):
        """The backup and the snapshot have the value 1, and the disk has 2."""
        for directory in "/etc/holdfast", "/srv/holdfast/pve":
            self.a.file(directory).mkdir(parents=True)
        self.a.file("/etc/holdfast/holdfast.yaml").write_text(CONFIG + more)
        self.a.file("/etc/holdfast/holdfast.yaml").chmod(0o600)
        said = self.serve("--config /etc/holdfast/holdfast.yaml", f"""{host("register 0 0 5", "fill 0 0 0 512 1")}
            holdfast snapshot create vms one
            holdfast backup add job luns=vms,api{",raw" * ("raw" in more)} to=/srv/backup manual=on secrets=on; holdfast backup run job
            {host("fill 0 0 0 512 2")}""", before)
        self.identity = re.search("(?m)^0083.*", said)[0]
        self.a.file("/etc/holdfast/holdfast.yaml").unlink()
        self.a.file("/srv/holdfast").rename(self.a.file("/srv/single"))

    def on_pair(self, commands, before=":"):
        return self.serve("--failover --config /srv/holdfast/holdfast.yaml", commands, f"{before}; mount {VOLUME} /srv/holdfast")

    def plan(self, options, *flags, **how):
        return "--plan=" + json.loads(self.succeeded(self.init(options, "--dry-run", "--json", *flags, **how)))["recovery"]["id"]

    def refuses(self, options, status, text, *flags, **how):
        with self.subTest(text):
            self.changes_nothing(self.a, lambda: self.init(options, *flags, **how), status, text)

    def count(self, pattern):
        return sum(bool(re.match(pattern, call)) for call in self.a.calls())

    def reinstall(self):
        for directory in "/etc/holdfast", "/var/lib/holdfast", "/srv/single":
            shutil.rmtree(self.a.file(directory), ignore_errors=True)
        for file in "/run/cluster", "/etc/drbd.d/holdfast.res", "/etc/corosync/corosync.conf", "/var/lib/pacemaker/cib/cib.xml":
            self.a.file(file).unlink(missing_ok=True)
        self.a.disk = self.make_disk()

    def test_no_write_of_the_single_server_is_lost(self):
        self.single_server()
        self.refuses(BACKUP, 1, "loses all later writes", "--force")
        plan = self.plan(FILES)
        self.assertEqual(self.init(FILES, plan, CUT="api.img").status, -9)
        begun, self.a.disk = self.a.disk, self.make_disk()
        self.refuses(FILES, 1, "read the plan, then add --plan")
        self.a.disk = begun
        write = "[ ! -e /srv/holdfast/.incoming ] || printf '\\3' | dd of=/srv/single/vms.img conv=notrunc status=none"
        self.assertIn("have changed during the copy", self.init(FILES, MEANWHILE=write).err)
        self.assertEqual((self.count("mkfs"), self.count("cp .*vms.img "), self.count("systemctl enable")), (1, 1, 0))
        self.refuses(FILES, 1, "read the plan, then add --plan")
        self.assertNotIn("host admit", self.succeeded(self.init(FILES, plan)))
        said = self.on_pair(f"{host(*READ)}; holdfast snapshot rollback --force --online vms@one; {host(*READ)}; ls /srv/holdfast/pve")
        self.assertRegex(said, f"(?s){self.identity}.*03{'02' * 511}.*{KEY}.*{'01' * 512}.*api.img")

    def test_a_lost_pair(self):
        self.single_server()
        self.succeeded(self.init(FILES, self.plan(FILES)))
        self.on_pair(f"holdfast backup run job; {host('fill 0 0 0 512 3')}")
        old = f"mknod /dev/old b 7 {os.minor(os.stat(self.a.disk).st_rdev)}; mkdir -p /srv/old; mount -o ro /dev/old /srv/old"

        self.reinstall()
        options = PAIR | {"from": ["/srv/old", "/srv/old/state"], "user": ["holdfast"]}
        self.succeeded(self.init(options, self.plan(options, before=old), before=old))
        self.assertRegex(self.on_pair(host(*READ)), f"(?s){self.identity}.*{'03' * 512}.*{KEY}")

        self.reinstall()
        self.a.file("/calls").write_text("")
        self.a.file("/run/fail").touch()
        daemon = (self.dir / "usr/bin/holdfastd").read_text()
        self.stand_in("holdfastd", f"! rm /run/fail || exit 1\n{daemon}")
        self.assertIn("holdfastd did not start", self.init(BACKUP, LOSS, self.plan(BACKUP)).err)
        self.assertIn("'holdfast host admit'", self.succeeded(self.init(BACKUP, before=f"mount {VOLUME} /srv/holdfast")))
        self.assertEqual(self.count("mkfs"), 1)
        self.assertRegex(self.on_pair(f"holdfast problem list; holdfast host admit --all; {host(*READ)}"),
                         f"(?s)host_waiting.*{self.identity}.*{'02' * 512}")
        self.b.disk = self.make_disk()
        self.succeeded(self.join())

    def replace_shared_disk(self, change, before=":"):
        """As docs/pair-repair.md says."""
        self.a.disk = self.b.disk = self.make_disk()
        for server in self.a, self.b:
            self.succeeded(server.holdfast(through="true", before="rm -rf /etc/holdfast.old; " + guide("pair-repair", "shared-stop")))
        command = with_options(guide("two-servers", "init-drbd"), guide("pair-repair", "shared-options"),
                               "--volume", "--replication", "--platform", "--host", "--disk").replace("fence_ipmilan", "fence_test")
        for old, new in {"/dev/disk/by-id/wwn-0x5000c500e5f6a7b8": VOLUME, "password=-": "password=x", **change}.items():
            command = command.replace(old, new)
        words = command.split()[1:]
        plan = json.loads(self.succeeded(self.a.holdfast(*words, "--dry-run", "--json", before=before)))["recovery"]["id"]
        self.succeeded(self.a.holdfast(*words, f"--plan={plan}", before=before))
        self.succeeded(self.b.holdfast(*guide("pair-repair", "shared-join").split("| holdfast")[1].split(),
                                       stdin=self.a.file(RECORD).read_text()))

    def test_a_dead_shared_disk(self):
        self.single_server()
        options = FILES | {"replication": []}
        self.succeeded(self.init(options, self.plan(options)))
        self.b.disk = self.a.disk
        self.succeeded(self.join())
        self.on_pair(f"holdfast backup run job; {host('fill 0 0 0 512 3')}")
        old = f"mknod /dev/old b 7 {os.minor(os.stat(self.a.disk).st_rdev)}; mkdir -p /srv/old; mount -o ro /dev/old /srv/old"
        self.replace_shared_disk({"/mnt/backup/storage --accept-data-loss": "/srv/old --from /srv/old/state"}, old)
        self.assertRegex(self.on_pair(host(*READ)), f"(?s){self.identity}.*{'03' * 512}.*{KEY}")
        self.replace_shared_disk({"/mnt/backup/storage": "/srv/backup"})
        self.assertRegex(self.on_pair(f"holdfast host admit --all; {host(*READ)}"), f"(?s){self.identity}.*{'02' * 512}")

    def backup_server(self):
        """Returns a command that runs its arguments while sshd listens in the server's network namespace."""
        subprocess.run(["ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", self.a.file("/etc/host")], check=True)
        with self.a.file("/etc/passwd").open("a") as users:
            users.write("sshd:x:903:903::/:\n")
        self.a.file("/run/sshd").mkdir(mode=0o755)
        self.a.file("/etc/sshd").write_text("ListenAddress 127.0.0.1\nHostKey /etc/host\nAuthorizedKeysFile /etc/keys\nStrictModes no\n"
                                            f"KexAlgorithms ecdh-sha2-nistp256\nSetEnv PATH={self.dir}/usr/bin HOME=/run\n")
        self.stand_in("with-sshd", """rm -f /run/sshd.pid; /usr/sbin/sshd -Df /etc/sshd & trap "kill $!; wait" EXIT
            until [ -e /run/sshd.pid ]; do kill -0 $! || exit; sleep 0.05; done
            "$@" """)
        return "with-sshd"

    def test_an_earlier_time_from_a_backup_server(self):
        self.single_server()
        self.succeeded(self.init(FILES, self.plan(FILES)))
        at = self.on_pair("date -u '+%F %T'; sleep 1.1; holdfast backup run job").splitlines()[0]
        self.reinstall()
        self.a.file("/srv/backup").rename(self.a.file("/srv/remote"))
        source, sshd = "root@127.0.0.1:/srv/remote", self.backup_server()
        options = PAIR | {"from": [f"--at={at}", source, f"/srv/backup={source}", "--hosts-restarted"]}
        refused = self.init(options, through=sshd)
        self.a.file("/etc/keys").write_text(re.search("authorized_keys there.*\n(.*)", refused.err)[1])
        self.succeeded(self.init(options, LOSS, self.plan(options, through=sshd), through=sshd))
        self.assertRegex(self.on_pair(f"{host(*READ)}; {sshd} holdfast backup run job"), f"(?s){self.identity}.*{'01' * 512}.*created vms@")

    def test_two_files_for_one_place(self):
        self.single_server("      - {lun: 2, name: renamed, path: /srv/holdfast/disks/vms.img, size: 1M}\n", "mkdir /srv/holdfast/disks")
        self.refuses(FILES, 1, "is the path of targets[0].luns[0]")

    def test_refusals(self):
        self.single_server()
        for change, status, text in (
                ({"from": ["/srv/holdfast/x"]}, 2, "a directory outside"), ({"from": ["--config=/x"]}, 2, "a source, OLD=NEW"),
                ({"from": ["/srv/none"]}, 1, "does not exist"), ({"disk": ["x=1G"]}, 2, "cannot be given with --from"),
                ({"network": ["10.77.1.101/24"]}, 2, "listened on 10.77.1.100"), ({"plan": ["0"]}, 1, "not the one with this ID"),
                ({"from": ["/srv/single", "--server"]}, 2, "one of --server="),
                ({"from": ["/srv/single", OTHER_PORT]}, 2, "expected --port 3270"),
                ({"from": ["/srv/single", OTHER_PORT], "port": ["3270"]}, 1, "read the plan"),
                ({"from": [], "plan": ["0"]}, 2, "--plan needs --from")):
            self.refuses(FILES | change, status, text)
        self.refuses(FILES, 1, "stop the old server", through="flock /srv/single/vms.img")
        self.refuses(PAIR | {"from": ["/srv/single", OTHER_PORT]}, 1, "still answers", through=listening("10.77.1.100", 3270))
        terminal = "python3 -Sc 'import os, pty, sys; sys.exit(pty.spawn(sys.argv[1:]) >> 8)'"
        pts = "mkdir /dev/pts; mount -t devpts devpts /dev/pts; ln -s pts/ptmx /dev/ptmx"
        self.assertIn("nothing was changed", self.init(FILES, stdin="no\n", before=pts, through=terminal).out)
        self.assertEqual(self.a.calls(), [])
        self.changes_nothing(self.a, lambda: self.a.holdfast("recover", "--failover", "/srv/single"), 2, "a step of another command")
        self.a.file(PROGRESS).parent.mkdir()
        for path, content, text in ("/etc/fstab", "/dev/x /srv/holdfast xfs\n", "at the next boot"), (PROGRESS, "[]", "expected version 1"):
            self.a.file(path).write_text(content)
            self.refuses(FILES, 1, text)
            self.a.file(path).unlink()
        large = "cd /srv/single/vms.img.snapshots; mount -t tmpfs tmpfs .; cd $PWD; fallocate -l 5M 0; for i in $(seq 60); do ln 0 $i; done"
        self.refuses(FILES, 1, "has room for", before=f"({large})")
        self.succeeded(self.init(FILES, stdin="yes\n", before=pts, through=terminal))

        # The volume was complete, and the old server has run since.
        saved, record = (json.loads(self.a.file(path).read_text()) for path in (PROGRESS, RECORD))
        if os.getenv("HF_STORE"):
            STORED.write_text(json.dumps(saved) + "\n")
        shutil.copy(STORED, self.a.file(PROGRESS))
        self.a.file(RECORD).write_text(json.dumps(record | {"progress": {"a": 2}, "uuid": json.loads(STORED.read_text())["setup"][0]}))
        self.a.file("/run/cluster").unlink()
        self.a.file("/srv/single/vms.img").touch()
        self.refuses(FILES, 1, "have changed since they were copied")

    def test_a_block_device(self):
        disk, path = self.make_disk(), f"{VOLUME}0"
        with open(disk, "r+b") as device:
            device.write(b"data")
        node = f"mknod {path} b 7 {os.minor(os.stat(disk).st_rdev)}"
        self.single_server(f"      - {{lun: 2, name: raw, path: {path}}}\n", node)
        self.refuses(FILES, 1, "DRBD replicates only the volume", before=node)
        shared = FILES | {"replication": []}
        self.refuses(shared | {"volume": [path]}, 1, "has the data of raw", "--force", before=node)
        self.assertRegex(self.init(shared, "--dry-run", before=node).out, f"raw +surviving .* kept +{path}")
        options = PAIR | {"from": ["/srv/single", "/srv/backup", "raw=/srv/holdfast/disks/raw.img"]}
        self.succeeded(self.init(options, LOSS, self.plan(options)))
        self.assertEqual(self.on_volume("head -c 4 disks/raw.img; head -c 1 disks/vms.img"), "data\2")

    def test_a_lun_in_memory(self):
        self.single_server("      - {lun: 2, name: ram, backend: memory, size: 1M}\n")
        self.refuses(FILES, 1, "a pair cannot serve ram")


main()
