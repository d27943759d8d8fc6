import Bytes
import Cryptography
import Foundation
import Model
import RaftLog
import Sealing
import Store
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct BackupTests {
    @Test(arguments: [1, 7, 1000, Int.max])
    func `a backup holds the store and its keys, in whatever portions it is read`(portion: Int) throws {
        var bench = try BackupBench()
        let backup = try BackupBench.read(bench.backup(), bench.reader, portion: portion)
        #expect(backup.head == bench.head)
        #expect(backup.keys == bench.keys)
        #expect(backup.store.stream == bench.store.stream)
        #expect(try backup.openAllValues() == 2)
    }

    @Test func `a large state comes in portions of at most 64 KiB and is compressed where possible`() throws {
        var generator = SecureGenerator(insecureSeed: 3)
        var bench = try BackupBench(values: [Random.bytes(300_000, from: &generator)])
        for number in 0..<4 {
            let command = CreateConfig {
                $0.id = ConfigID(high: 1, low: UInt64(number))
                $0.spec = ConfigSpec()
                $0.spec?.name = "c\(number)"
                $0.data = Bytes([UInt8](repeating: 65, count: 900_000))
            }
            try bench.run(.createConfig(command))
        }
        let writer = try BackupWriter(
            bench.store.snapshot(), head: bench.head, keys: bench.keys, for: BackupRecipient(bench.reader.publicKey),
            random: &bench.random)
        var file: [UInt8] = []
        while let portion = try writer.nextPortion() {
            #expect(portion.count <= LogLimits.chunkBytes)
            file += portion
        }
        #expect(file.count < 400_000)
        #expect(try BackupBench.read(Bytes(file), bench.reader).store.stream == bench.store.stream)
    }

    @Test func `a store that keeps changing is backed up as it was at the start`() throws {
        var bench = try BackupBench()
        let before = bench.store.stream
        let writer = try BackupWriter(
            bench.store.snapshot(), head: bench.head, keys: bench.keys, for: BackupRecipient(bench.reader.publicKey),
            random: &bench.random)
        try bench.put("later", [1])
        var file: [UInt8] = []
        while let portion = try writer.nextPortion() { file += portion }
        #expect(try BackupBench.read(Bytes(file), bench.reader).store.stream == before)
    }

    @Test func `no value and no key appears in a backup`() throws {
        let value = Bytes(utf8: "a value that nobody else has")
        var bench = try BackupBench(values: [value])
        let file = try bench.backup().array
        #expect(!file.contains(value.array))
        for key in bench.keys.payloadKeys + bench.keys.linkKeys {
            let bytes = unsafe key.key?.borrow { unsafe [UInt8]($0) } ?? []
            #expect(bytes.count == 32 && !file.contains(bytes))
        }
    }

    // MARK: - Damage

    @Test func `every truncated backup is refused as incomplete`() throws {
        var bench = try BackupBench()
        let file = try bench.backup()
        try #require(file.count > BackupHeader.byteCount)
        for count in 0..<file.count {
            #expect(throws: BackupError.cut, "\(count) bytes") {
                _ = try BackupBench.read(file.slice(0..<count), bench.reader)
            }
        }
    }

    @Test func `a changed bit is refused as damage wherever it is`() throws {
        var bench = try BackupBench()
        let file = try bench.backup()
        try #require(file.count > BackupHeader.byteCount)
        for offset in 0..<file.count {
            // Every bit of the unencrypted beginning, and one bit of each later byte.
            for bit in offset < BackupHeader.byteCount + 16 ? 0..<8 : offset % 8..<offset % 8 + 1 {
                var changed = file.array
                changed[offset] ^= 1 << bit
                let error = #expect(throws: BackupError.self, "bit \(bit) of byte \(offset)") {
                    _ = try BackupBench.read(Bytes(changed), bench.reader)
                }
                // A chunk whose length grew ends past the end of the file.
                #expect(error == .damaged || error == .cut, "bit \(bit) of byte \(offset)")
            }
        }
    }

    @Test func `a chunk opens only at its own position in its own backup`() throws {
        var bench = try BackupBench(values: [Bytes([UInt8](repeating: 1, count: 200_000))])
        let (file, other) = (try bench.backup(), try bench.backup())
        let offsets = BackupBench.chunks(file)
        let chunks = zip(offsets, offsets.dropFirst()).map { file.slice($0..<$1).array }
        let header = file.slice(0..<BackupHeader.byteCount).array
        #expect(chunks.count > 5)
        func isRead(_ chunks: [[UInt8]]) -> Bool {
            (try? BackupBench.read(Bytes(header + chunks.flatMap(\.self)), bench.reader)) != nil
        }
        #expect(isRead(chunks))
        for index in chunks.indices.dropLast() {
            var changed = chunks
            changed.swapAt(index, index + 1)
            #expect(!isRead(changed), "chunks \(index) and the next")
            changed = chunks
            changed.remove(at: index)
            #expect(!isRead(changed), "without chunk \(index)")
            changed = chunks
            changed.insert(chunks[index], at: index)
            #expect(!isRead(changed), "chunk \(index) twice")
            changed = chunks
            changed[index] = other.slice(offsets[index]..<offsets[index + 1]).array
            #expect(!isRead(changed), "chunk \(index) of another backup")
        }
        #expect(!isRead(chunks + [[0]]))
        #expect(!isRead(chunks + chunks))
    }

    // MARK: - Recipients

    @Test func `another key does not open a backup`() throws {
        var bench = try BackupBench()
        let file = try bench.backup()
        let other = AgreementKey(random: &bench.random)
        #expect(throws: BackupError.otherKey) { _ = try BackupBench.read(file, other) }
    }

    @Test func `only the right passphrase opens a backup sealed to it`() throws {
        var bench = try BackupBench()
        let right = SecretBytes(copying: Bytes(utf8: "correct horse"))
        let (recipient, _) = try BackupRecipient.makeWithKey(
            from: right, passes: 1, memoryKiB: 64, random: &bench.random)
        let file = try bench.backup(for: recipient)
        let header = try BackupHeader(file)
        #expect(header.recipient == recipient && header.recipient.needsPassphrase)
        let wrong = SecretBytes(copying: Bytes(utf8: "correct horsf"))
        #expect(throws: BackupError.otherKey) { _ = try header.recipient.unlockKey(with: wrong) }
        let backup = try BackupBench.read(file, header.recipient.unlockKey(with: right))
        #expect(backup.store.stream == bench.store.stream)
    }

    @Test func `a newer version's backup is told apart from a damaged one`() throws {
        var bench = try BackupBench()
        var file = try bench.backup().array
        var header = try BackupHeader(Bytes(file))
        header.version = 3
        file.replaceSubrange(..<header.bound.count, with: header.bound)
        #expect(throws: BackupError.newer(3)) { _ = try BackupBench.read(Bytes(file), bench.reader) }
        #expect(throws: BackupError.foreign) { _ = try BackupBench.read(Bytes(utf8: "#!/bin/sh"), bench.reader) }
        #expect(throws: BackupError.cut) { _ = try BackupBench.read(Bytes(), bench.reader) }
    }

    /// The vector was made by `conclave backup create` from a throwaway cluster.
    @Test func `a backup of version 1 still opens`() throws {
        func content(_ name: String) throws -> Bytes {
            Bytes([UInt8](try Data(contentsOf: Repository.root.appending(path: "Tests/StorageTests/Vectors/\(name)"))))
        }
        let key = try BackupKey.readSecret(SecretBytes(copying: content("version-1.key")))
        let value = try BackupBench.read(content("version-1.backup"), key).value(of: "s0", version: 0)
        let isSame = value.equals(SecretBytes(copying: Bytes(utf8: "one")))
        #expect(isSame)
    }

    @Test func `a header can't demand hours of work or all memory`() throws {
        var bench = try BackupBench()
        var recipient = BackupRecipient(bench.reader.publicKey)
        recipient.salt = Bytes([UInt8](repeating: 1, count: 16))
        recipient.passes = 1
        recipient.memoryKiB = 64
        let file = try bench.backup(for: recipient).array
        for costs in [(11, 64), (1, 1 << 20 + 1), (1, 7)] as [(UInt32, UInt32)] {
            var header = try BackupHeader(Bytes(file))
            (header.recipient.passes, header.recipient.memoryKiB) = costs
            let changed = header.bound.array + file[header.bound.count...]
            #expect(throws: BackupError.damaged) { _ = try BackupHeader(Bytes(changed)) }
        }
        recipient.passes = 11
        #expect(throws: BackupError.self) { _ = try bench.backup(for: recipient) }
    }

    @Test func `keys survive their text form, and mistyped ones are refused`() throws {
        var random = SecureGenerator(insecureSeed: 1)
        let key = AgreementKey(random: &random)
        let text = BackupKey.text(of: key.publicKey)
        #expect(text.hasPrefix("CNCLB-1-p-") && text.count == BackupKey.textBytes)
        #expect(try BackupKey.readPublic(" \(text.lowercased())\n") == key.publicKey)
        let secret = BackupKey.text(of: key)
        #expect(try BackupKey.readSecret(secret).publicKey == key.publicKey)
        #expect(throws: BackupError.self) { _ = try BackupKey.readSecret(SecretBytes(copying: Bytes(utf8: text))) }
        let saved: [UInt8] = [0xef, 0xbb, 0xbf] + (unsafe secret.borrow { unsafe [UInt8]($0) }) + [0x0d, 0x0a]
        #expect(try BackupKey.readSecret(SecretBytes(copying: Bytes(saved))).publicKey == key.publicKey)
        let wide = Bytes([0xff, 0xfe] + saved.dropFirst(3).flatMap { (byte: UInt8) -> [UInt8] in [byte, 0] })
        let refusal = #expect(throws: BackupError.self) { _ = try BackupKey.readSecret(SecretBytes(copying: wide)) }
        #expect(String(describing: refusal).contains("UTF-16"))
        for offset in 10..<text.count {
            var changed = Array(text.utf8)
            changed[offset] = changed[offset] == UInt8(ascii: "7") ? UInt8(ascii: "8") : UInt8(ascii: "7")
            #expect(throws: BackupError.self) { _ = try BackupKey.readPublic(String(decoding: changed, as: UTF8.self)) }
        }
    }

    // MARK: - Restoring

    @Test func `a rehearsal finds a value that does not open`() throws {
        var bench = try BackupBench()
        var good = try BackupBench.read(bench.backup(), bench.reader)
        try good.rehearseRestore(random: &bench.random)
        let command = CreateSecret {
            $0.id = SecretID(high: 1, low: 1)
            $0.spec = SecretSpec()
            $0.spec?.name = "broken"
        }
        try bench.run(.createSecret(command), sealed: [1, 2, 3])
        good = try BackupBench.read(bench.backup(), bench.reader)
        #expect { _ = try good.openAllValues() } throws: { error in
            (error as? Failure)?.message == "version 1 of secret broken can't be opened"
        }
    }

    @Test func `a value is found by its name and version`() throws {
        var bench = try BackupBench()
        let backup = try BackupBench.read(bench.backup(), bench.reader)
        let value = try backup.value(of: "S1", version: 0)
        let isSame = value.equals(SecretBytes(copying: Bytes(utf8: "two")))
        #expect(isSame)
        #expect(throws: Failure.self) { _ = try backup.value(of: "s1", version: 2) }
        #expect(throws: Failure.self) { _ = try backup.value(of: "s9", version: 0) }
    }
}

extension [UInt8] {
    fileprivate func contains(_ part: [UInt8]) -> Bool {
        guard let first = part.first, count >= part.count else { return false }
        return indices.dropLast(part.count - 1).contains { offset in
            self[offset] == first && self[offset..<offset + part.count].elementsEqual(part)
        }
    }
}
