import Bytes
import Foundation
import Model
import TestSupport
import TestTraits
import Testing
import Wire
import WireTools

/// The fields that Swift walks are those that `proto/` declares.
@Suite(.needs("protoc")) struct SchemaTests {
    let files: FileSet
    let check: SchemaCheck

    init() throws {
        files = try SchemaSource(root: Repository.root).current()
        check = SchemaCheck(root: Repository.root, files)
    }

    @Test func `Swift and proto declare the same messages`() { expectNone(check.messages()) }

    @Test func `every field has the number, the name, the label and the type that proto declares`() {
        expectNone(check.fields())
    }

    @Test func `fields are walked by ascending number`() { expectNone(check.order()) }

    @Test func `every enum has the values that proto declares`() { expectNone(check.enums()) }

    @Test func `the zero value of every enum means unspecified`() { expectNone(check.zeros()) }

    @Test func `no field uses a reserved number`() { expectNone(check.reserved()) }

    @Test func `code, proto, page and comments agree on every frame type`() throws {
        expectNone(try check.frameTypes())
    }

    @Test func `proto matches its baseline, and every break has its reason in the same commit`() throws {
        expectNone(try Baseline(root: Repository.root).findings())
    }

    private func expectNone(_ findings: [Finding]) {
        for each in findings { Issue.record("\(each)") }
    }
}

/// The check's findings when Swift and `proto/` differ.
@Suite(.needs("protoc")) struct SchemaDifferenceTests {
    /// The findings when Swift's `Heartbeat` has the fields `heartbeat` instead of its own.
    private func findings(_ heartbeat: [FieldSchema]) throws -> [String] {
        var ours = AllMessages.types.map { MessageSchema($0) }
        let index = try #require(ours.firstIndex { $0.name == "Heartbeat" })
        ours[index].fields = heartbeat
        return try SchemaCheck(root: Repository.root, SchemaSource(root: Repository.root).current(), ours: ours)
            .findings()
            .map(\.description)
    }

    private let session = FieldSchema(number: 1, name: "session", label: .singular, type: .bytes)
    private let applied = FieldSchema(number: 2, name: "applied", label: .singular, type: .uint64)

    @Test func `the unchanged heartbeat has no findings`() throws {
        #expect(try findings([session, applied]) == [])
    }

    @Test func `a field that is missing on either side is found`() throws {
        #expect(try findings([session]) == ["Heartbeat: only in proto/: uint64 applied = 2"])
        let more = FieldSchema(number: 3, name: "more", label: .optional, type: .bool)
        #expect(try findings([session, applied, more]) == ["Heartbeat: only in Swift: optional bool more = 3"])
    }

    @Test func `a different type, label or order is found`() throws {
        var other = applied
        other.type = .uint32
        #expect(
            try findings([session, other]) == [
                "Heartbeat: only in Swift: uint32 applied = 2", "Heartbeat: only in proto/: uint64 applied = 2",
            ])
        other = applied
        other.label = .optional
        #expect(try findings([session, other]).contains("Heartbeat: only in Swift: optional uint64 applied = 2"))
        #expect(try findings([applied, session]) == ["Heartbeat: Swift walks the fields in the order [2, 1]"])
    }

    @Test func `a number that protobuf or proto reserves is found`() throws {
        var other = applied
        other.number = 19_500
        #expect(
            try findings([session, other]).contains("Heartbeat: applied = 19500: protobuf keeps 19000 to 19999"))
        var ours = AllMessages.types.map { MessageSchema($0) }
        let index = try #require(ours.firstIndex { $0.name == "SealedDelivery" })
        ours[index].fields.append(FieldSchema(number: 31, name: "x", label: .singular, type: .bytes))
        let check = SchemaCheck(root: Repository.root, try SchemaSource(root: Repository.root).current(), ours: ours)
        #expect(check.reserved().map(\.description) == ["SealedDelivery: x = 31: proto/ reserves the number"])
    }

    @Test func `a message that is missing on either side is found`() throws {
        let files = try SchemaSource(root: Repository.root).current()
        let fewer = AllMessages.types.map { MessageSchema($0) }.filter { $0.name != "Ping" }
        #expect(
            SchemaCheck(root: Repository.root, files, ours: fewer).messages().map(\.description)
                == ["Ping: the message is only in proto/, or missing in AllMessages"])
        let more = AllMessages.types.map { MessageSchema($0) } + [MessageSchema(name: "Pang", fields: [])]
        #expect(
            SchemaCheck(root: Repository.root, files, ours: more).messages().map(\.description)
                == ["Pang: the message is only in Swift"])
    }
}
