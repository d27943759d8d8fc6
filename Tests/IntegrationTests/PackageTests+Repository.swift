import CommandLine
import Foundation
import TestSupport
import Testing

/// The signed apt repository. `Tools/Testing/pack` makes a key for each build, and gives it to `Tools/package --sign`.
extension PackageTests {
    @Test func `apt installs from the signed repository, takes a new revision, and refuses a changed byte`() throws {
        let hosts = try BootedHosts(1)
        defer { hosts.tearDown() }
        let packages = try Packages.folder()
        try hosts.must(0, "cp -R \(packages)/apt site && cp -a \(packages)/gnupg .")
        defer { _ = try? hosts.run(0, "gpgconf --homedir $PWD/gnupg --kill gpg-agent") }
        try hosts.must(0, "scp -F ssh_config site/conclave.gpg \(packages)/{SHA256SUMS*,*.cdx.json} 10.0.0.11:")
        try hosts.must(1, "rm *.deb && echo '10.0.0.1 packages.example.com' >>/etc/hosts")
        let server = try hosts.start(0, "exec python3 -m http.server --bind 10.0.0.1 --directory site 80")
        defer {
            kill(server.pid, SIGTERM)
            _ = server.wait()
        }
        try hosts.waitFor(1, ": </dev/tcp/10.0.0.1/80")

        try Tour.publishing.followPages(on: hosts)
        let installed = "dpkg-query --show --showformat '${Version}' conclave"
        #expect(try hosts.must(1, installed) == "\(programVersion)-1")
        #expect(try hosts.must(1, "dpkg -s conclave").contains("Maintainer: Tests & Co/Op <tests@conclave.example>\n"))
        try hosts.must(1, "conclave swarm init && echo s3 | conclave secret create db -")

        try publishRevisionAndLaterRelease(on: hosts)
        let upgrade = "apt-get update --error-on=any && apt-get upgrade --yes"
        let revision = "site/pool/*/\(Packages.name(revision: 2))"
        // This byte is in the archive's date, so dpkg alone would install the changed package.
        try hosts.must(0, "printf 9 | dd of=$(echo \(revision)) bs=1 seek=24 conv=notrunc")
        #expect(try hosts.must(0, "cmp -l \(revision) \(Packages.name(revision: 2)) | wc -l") == "1\n")
        let changed = try hosts.run(1, upgrade)
        #expect(changed.code != 0)
        #expect(changed.output.contains("Hash Sum mismatch"), "\(changed.all)")
        #expect(try hosts.must(1, installed) == "\(programVersion)-1")

        try hosts.must(0, "cp \(Packages.name(revision: 2)) \(revision)")
        try hosts.must(1, upgrade)
        #expect(try hosts.must(1, installed) == "\(programVersion)-2")
        try hosts.waitFor(1, "conclave secret inspect db")
        let offered = try hosts.must(1, "apt-cache madison conclave | awk '{ print $3 }' | sort | xargs")
        #expect(offered == "\(programVersion)-1 \(programVersion)-2\n")

        try hosts.must(0, "sed -i 's/^Label: C/Label: K/' site/dists/*/InRelease")
        let forged = try hosts.run(1, "rm /var/lib/apt/lists/*InRelease && \(upgrade)")
        #expect(forged.code != 0)
        #expect(forged.output.contains("BADSIG"), "\(forged.all)")
    }

    /// The later release is an empty package, which the host must not be offered.
    private func publishRevisionAndLaterRelease(on hosts: BootedHosts) throws {
        let tool = Repository.root.appending(path: "Tools/Packaging/apt-repository").path
        try hosts.must(
            0,
            """
            set -e
            dpkg-deb --field \(Packages.name(revision: 2)) | sed -E 's/^(Version: [0-9]+)\\..*/\\1.999.0-1/' |
                install -D -m 644 /dev/stdin later/DEBIAN/control
            dpkg-deb --build later
            # The web server gives a file's time in whole seconds, and apt asks only for a newer index.
            until [ $EPOCHSECONDS -gt $(stat -c %Y site/dists/*/InRelease) ]; do sleep 0.1; done
            GNUPGHOME=$PWD/gnupg \(tool) tests@conclave.example site \(Packages.name(revision: 2)) later.deb
            test -s site/dists/*.999/InRelease
            """)
    }
}
