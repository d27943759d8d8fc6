"""What Tools/package and the apt repository refuse, and where packages go. PackageTests lets apt judge the result."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

TOOLS = Path(__file__).resolve().parents[2] / "Tools"
KEY = "one@conclave.example"


class Publishing(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.keyring = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.addClassCleanup(cls.call, "gpgconf", "--kill", "gpg-agent")
        for name in (f"Owner <{KEY}>", "Owner <two@conclave.example>"):
            cls.call("gpg", "--batch", "--passphrase", "", "--quick-generate-key", name, "ed25519").check_returncode()
        expired = ["--faked-system-time", "20200101T000000", "--quick-generate-key", "old@conclave.example", "ed25519"]
        cls.call("gpg", "--batch", "--passphrase", "", *expired, "sign", "1d").check_returncode()
        unable = ["--quick-generate-key", "certifying@conclave.example", "ed25519", "cert"]
        cls.call("gpg", "--batch", "--passphrase", "", *unable).check_returncode()

    @classmethod
    def call(cls, *command):
        variables = os.environ | {"GNUPGHOME": cls.keyring}
        return subprocess.run(command, env=variables, capture_output=True, text=True, check=False)

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.site = self.folder / "site"

    def build(self, version, architecture="amd64", text="first"):
        control = self.folder / "files/DEBIAN/control"
        control.parent.mkdir(parents=True, exist_ok=True)
        control.parent.chmod(0o755)
        fields = [f"Version: {version}", f"Architecture: {architecture}", f"Maintainer: {KEY}", f"Description: {text}"]
        control.write_text("\n".join(["Package: conclave", *fields, ""]))
        package = self.folder / f"{version}-{architecture}-{text}.deb"
        self.call("dpkg-deb", "--build", self.folder / "files", package).check_returncode()
        return package

    def add(self, key, *packages):
        return self.call(TOOLS / "Packaging/apt-repository", key, self.site, *packages)

    def publish(self, *fields, **options):
        return self.add(KEY, self.build(*fields, **options))

    def files(self):
        return {path: path.read_bytes() for path in self.site.rglob("*") if path.is_file()}

    def versions(self, suite, architecture):
        lines = (self.site / f"dists/{suite}/main/binary-{architecture}/Packages").read_text().splitlines()
        return sorted(line.split()[1] for line in lines if line.startswith("Version:"))

    def test_each_minor_release_and_architecture_has_its_own_list(self):
        for package in [("0.1.0-1",), ("0.1.1-1",), ("0.1.1-1", "arm64"), ("0.11.0-1",)]:
            ran = self.publish(*package)
            self.assertEqual((ran.returncode, ran.stderr), (0, ""))
        self.assertEqual(self.versions("0.1", "amd64"), ["0.1.0-1", "0.1.1-1"])
        self.assertEqual(self.versions("0.1", "arm64"), ["0.1.1-1"])
        self.assertEqual(self.versions("0.11", "amd64"), ["0.11.0-1"])
        self.assertIn("Architectures: amd64 arm64\n", (self.site / "dists/0.1/InRelease").read_text())

    def test_only_the_signing_key_is_published(self):
        self.publish("0.1.0-1").check_returncode()
        shown = self.call("gpg", "--show-keys", "--with-colons", self.site / "conclave.gpg").stdout
        self.assertEqual([line[:3] for line in shown.splitlines() if line.startswith(("pub", "sec"))], ["pub"])
        self.assertIn(KEY, shown)

    def test_a_published_package_is_not_replaced(self):
        self.publish("0.1.0-1").check_returncode()
        published = self.site / "pool/0.1/conclave_0.1.0-1_amd64.deb"
        before = published.read_bytes()
        ran = self.publish("0.1.0-1", text="second")
        self.assertEqual(ran.returncode, 1)
        self.assertIn("--revision", ran.stderr)
        self.assertEqual(published.read_bytes(), before)

    def test_a_run_that_fails_changes_no_file(self):
        ran = self.add("certifying@conclave.example", self.build("0.1.0-1"))
        self.assertIn("could not sign", ran.stderr)
        self.assertEqual((ran.returncode, self.files()), (1, {}))
        self.publish("0.1.0-1").check_returncode()
        before, second = self.files(), self.build("0.1.0-2")
        for arguments, reason in [
            (["absent@conclave.example", second], "no secret key"),
            (["old@conclave.example", second], "has expired"),
            (["two@conclave.example", second], "another key"),
            ([KEY, second, self.folder / "absent.deb"], "there is no file"),
            ([KEY, second, self.build("0.1.0-2", text="second")], "other contents"),
        ]:
            with self.subTest(reason):
                ran = self.add(*arguments)
                self.assertIn(reason, ran.stderr)
                self.assertEqual((ran.returncode, self.files()), (1, before))

    def test_a_new_key_signs_every_suite(self):
        self.publish("0.1.0-1").check_returncode()
        (self.site / "conclave.gpg").unlink()
        self.add("two@conclave.example", self.build("0.2.0-1")).check_returncode()
        for suite in ["0.1", "0.2"]:
            ran = self.call("gpgv", "--keyring", self.site / "conclave.gpg", self.site / f"dists/{suite}/InRelease")
            self.assertEqual(ran.returncode, 0, ran.stderr)

    def test_bad_options_are_refused_before_anything_is_built(self):
        for options, reason in [
            (["--sign", "absent@conclave.example"], "no secret key"),
            (["--sign", "Owner"], "several secret keys"),
            (["--repository", self.site], "needs --sign"),
            (["--maintainer", "Ada"], "a name and an address"),
            (["--maintainer", "Ada\nEssential: yes <ada@example.com>"], "a name and an address"),
        ]:
            with self.subTest(options):
                ran = self.call(TOOLS / "package", "--debug", "--out", self.site, *options)
                self.assertEqual(ran.returncode, 1)
                self.assertIn(reason, ran.stderr)
                self.assertFalse(self.site.exists())
