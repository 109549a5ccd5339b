# SPDX-License-Identifier: Apache-2.0
"""What the commands say of LUNs that are safe but slow. tests/daemon/test_write_cache.c has the modes that hosts cause."""
from command import IQN, CommandTest, main


class SlowModes(CommandTest):
    def configuration(self):
        return super().configuration() + f"""\
  - name: {IQN}:quorum
    hosts: [a]
    luns:
      - {{lun: 0, name: quorum, type: witness, path: {self.dir}/quorum.img, size: 16M}}
"""

    def modes(self):
        status = self.json("status")
        self.assertEqual(status["problems"], [])
        self.assertEqual(status["slow_modes"], self.json("lun", "list")["slow_modes"])
        return {mode["kind"]: mode["luns"] for mode in status["slow_modes"]}

    def add(self, target, name, *more):
        return self.text("lun", "add", target, name, f"path={self.dir}/{name}.img", "size=1M", *more)

    def test_data_in_the_target_of_the_witness(self):
        self.assertNotIn("witness", self.add("kvm", "apart"))
        self.assertEqual(self.modes(), {})
        self.assertIn("load can delay the witness", self.add("quorum", "first", "--dry-run"))
        self.assertIn("load can delay the witness", self.add("quorum", "first"))
        self.assertNotIn("witness", self.add("quorum", "second"))
        self.assertEqual(self.modes(), {"witness_beside_data": ["quorum"]})
        self.assertRegex(self.text("status"), r"\nslow modes +quorum: the witness shares its target.*:\n +move the data LUNs")
        for name in "first", "second":
            self.text("lun", "remove", "--force", name)
        self.assertEqual(self.modes(), {})

    def test_many_luns_without_a_cache(self):
        for n in range(10):
            self.add("kvm", f"d{n}", "write_cache=off")
        self.text("lun", "offline", "d9")
        self.assertRegex(self.text("status"), r"\nslow modes +d0, d1, .* d7 and 1 more: the write cache is off")


main()
