import Bytes
import CommandLine
import RaftLog
import Storage
import Text

import struct Model.EntryKind
import struct Model.Failure
import struct Model.FailureCode
import struct Model.HardState

/// `conclaved log`: describes and verifies a stopped manager's log. Shows sizes and offsets, never content.
enum LogCommands {
    static let group = Tool(
        "log", "Examine the log of a stopped manager",
        commands: [
            Tool(
                "verify", "Check that the log and snapshots are intact",
                discussion: """
                    Check that the log and snapshots are intact, and report any damage.

                    DIR is a state directory, or its log folder. If the keyring and unlock key are present, everything \
                    is decrypted; otherwise only checksums, sizes and order are checked. Nothing is changed. The exit \
                    code is 9 if something is damaged.
                    """,
                examples: [Example("conclaved log verify /var/lib/conclave", "Check the log of this host's manager")],
                flags: [format], arguments: [Argument("DIR")], action: .tool(verify)),
            Tool(
                "stat", "Summarize the log and snapshots", flags: [format], arguments: [Argument("DIR")],
                action: .tool(stat)),
            Tool(
                "dump", "List the records of the log and their entries",
                discussion: """
                    List the records of the log, one per line, each followed by its entries: index, term, kind and \
                    size, never content. Without the keyring and unlock key, only the records are listed.
                    """,
                flags: [format], arguments: [Argument("DIR")], action: .tool(dump)),
        ])

    private static let format = Flag.choice("format", "f", ["text", "json"], "Output format", defaultValue: "text")

    // MARK: - verify, stat

    private static func verify(_ parsed: Parsed<Work>) throws(Failure) -> Int32 {
        let summary = try summary(parsed)
        if parsed.text("format") == "json" {
            Tools.printText(JSON.object(findings(summary)).indentedText + "\n")
        } else {
            for location in summary.damage { Tools.printText(describe(location) + "\n") }
            for copy in summary.replacements { Tools.printText("\(copy): intact; a lone manager starts from it\n") }
            if let torn = summary.torn {
                // Beside other damage, the end of the log may have been lost after it was written.
                let what = summary.damage.isEmpty ? "which the next start discards" : "or more damage"
                Tools.printText("\(torn.file): an unfinished write at byte \(torn.offset), \(what)\n")
            }
            let how = summary.isOpen ? "all opened" : "checked without a key"
            Tools.printText(
                "\(summary.damage.isEmpty ? "intact" : "damaged"); segments: \(summary.segments), records: "
                    + "\(summary.records), snapshots: \(summary.snapshots.count); \(how)\n")
        }
        return summary.damage.isEmpty ? 0 : FailureCode.integrity.exitCode
    }

    private static func stat(_ parsed: Parsed<Work>) throws(Failure) -> Int32 {
        let summary = try summary(parsed)
        if parsed.text("format") == "json" {
            Tools.printText(JSON.object(statistics(summary)).indentedText + "\n")
        } else {
            Tools.printText(table(summary))
        }
        return summary.damage.isEmpty ? 0 : FailureCode.integrity.exitCode
    }

    private static func summary(_ parsed: Parsed<Work>) throws(Failure) -> LogSummary {
        let location = try LogLocation(parsed.arguments[0])
        do throws(LogError) {
            return try LogSummary(log: location.log, snapshots: location.snapshots, keys: location.keys)
        } catch {
            throw failure(error)
        }
    }

    private static func failure(_ error: LogError) -> Failure {
        switch error {
        case .wrongKey(let file, let id), .unknownKey(let file, let id):
            Failure(
                .integrity, "\(file) can't be opened with the keyring beside it", why: "it was sealed with key \(id)",
                try: "a copy without the keyring, to check it without a key")
        case .newer(let file, let version):
            Failure(.integrity, "\(file) was written by a newer version (\(version))", try: "that version's conclaved")
        case .foreign(let file), .forged(let file, _):
            Failure(
                .integrity, "\(file) does not belong to this log", why: "it comes from another manager, or was renamed")
        case .failed(let file, let code): Failure(.unspecified, "\(file) can't be read (error \(code))")
        case .missing(let file), .corrupt(let file, _), .lost(let file, _):
            Failure(.integrity, "\(file) is damaged or missing")
        case .full: Failure(.unspecified, "the disk is full")
        case .unsavable(let failure): failure
        }
    }

    private static func describe(_ damage: LogSummary.FilePosition) -> String {
        damage == .missingSnapshot
            ? "the snapshot that the log needs is missing" : "\(damage.file): damaged at byte \(damage.offset)"
    }

    private static func locations(_ locations: [LogSummary.FilePosition]) -> JSON {
        .array(locations.map { ["File": .string($0.file), "Offset": .integer(Int64($0.offset))] })
    }

    private static func findings(_ summary: LogSummary) -> JSONObject {
        [
            "Whole": .bool(summary.damage.isEmpty), "Opened": .bool(summary.isOpen),
            "Damage": locations(summary.damage),
            "Unfinished": locations(summary.torn.map { [$0] } ?? []), "Segments": .integer(Int64(summary.segments)),
            "Records": .integer(Int64(summary.records)), "Snapshots": .integer(Int64(summary.snapshots.count)),
        ]
    }

    private static func statistics(_ summary: LogSummary) -> JSONObject {
        var object = findings(summary)
        object["SegmentBytes"] = .integer(Int64(summary.segmentBytes))
        object["RecordBytes"] = .integer(Int64(summary.recordBytes))
        object["SpareBytes"] = .integer(Int64(summary.spareBytes))
        object["VoidBytes"] = .integer(Int64(summary.voidBytes))
        object["Snapshots"] = .array(
            summary.snapshots.map { snapshot in
                [
                    "File": .string(snapshot.name), "Index": number(snapshot.index.rawValue),
                    "Term": number(snapshot.term.rawValue), "Bytes": .integer(Int64(snapshot.bytes)),
                ]
            })
        guard summary.isOpen else { return object }
        object["First"] = number(summary.first.rawValue)
        object["Last"] = number(summary.last.rawValue)
        object["Term"] = number(summary.hardState.term.rawValue)
        object["Commit"] = number(summary.hardState.commit.rawValue)
        object["Recovering"] = .bool(summary.hardState.doubt != nil)
        object["Entries"] = .array(
            summary.kinds.map { kind in
                [
                    "Kind": .string(kind.name), "Count": .integer(Int64(kind.count)),
                    "Bytes": .integer(Int64(kind.bytes)),
                ]
            })
        return object
    }

    private static func number(_ value: UInt64) -> JSON { .integer(Int64(clamping: value)) }

    private static func table(_ summary: LogSummary) -> String {
        func size(_ bytes: Int) -> String { Quantities.bytes(Int64(bytes)) }
        var lines = [
            ["Segments:", "\(summary.segments), \(size(summary.segmentBytes))"],
            ["Records:", "\(summary.records), \(size(summary.recordBytes))"],
            ["Spare segments:", size(summary.spareBytes)],
        ]
        if summary.voidBytes > 0 { lines.append(["Kept after damage:", size(summary.voidBytes)]) }
        if summary.isOpen {
            lines.append(["Entries:", "\(summary.first) to \(summary.last)"])
            for kind in summary.kinds { lines.append(["  \(kind.name):", "\(kind.count), \(size(kind.bytes))"]) }
            lines.append(["Term:", "\(summary.hardState.term)"])
            lines.append(["Committed:", "at least \(summary.hardState.commit)"])
            if let doubt = summary.hardState.doubt {
                lines.append(["Recovering:", "up to entry \(doubt.index) of term \(doubt.term)"])
            }
        } else {
            lines.append(["Entries:", "unknown without the keyring and unlock key"])
        }
        for snapshot in summary.snapshots {
            lines.append(["Snapshot:", "entry \(snapshot.index), \(size(snapshot.bytes))"])
        }
        for location in summary.damage { lines.append(["Damage:", describe(location)]) }
        return Table.layOut(lines)
    }

    // MARK: - dump

    private static func dump(_ parsed: Parsed<Work>) throws(Failure) -> Int32 {
        let location = try LogLocation(parsed.arguments[0])
        let isJSON = parsed.text("format") == "json"
        let output = Lines()
        do throws(LogError) {
            try LogSurvey.walk(location.log, keys: location.keys) { item in
                if case .damage = item { output.damages += 1 }
                output.appendLine(isJSON ? JSON.object(object(item)).text + "\n" : text(item))
            }
        } catch {
            throw failure(error)
        }
        output.flushLines()
        return output.damages == 0 ? 0 : FailureCode.integrity.exitCode
    }

    /// A buffer of output lines, which are written in batches.
    private final class Lines {
        var damages = 0
        private var text = ""

        func appendLine(_ line: String) {
            text += line
            if text.utf8.count > 65_536 { flushLines() }
        }

        func flushLines() {
            Tools.printText(text)
            text = ""
        }
    }

    private static func text(_ item: LogSurvey.Item) -> String {
        switch item {
        case .segment(let segment): return "\(segment.name)  from entry \(segment.firstIndex)  key \(segment.keyID)\n"
        case .damage(let file, let offset): return "\(file)  damaged at byte \(offset)\n"
        case .torn(let file, let offset): return "\(file)  unfinished at byte \(offset)\n"
        case .reached(let position): return "tail  up to entry \(position.index) of term \(position.term)\n"
        case .record(let record):
            var text = "  \(record.offset)  record \(record.ordinal)  \(record.bytes) bytes"
            guard let content = record.content else { return text + "\n" }
            if let state = content.hardState {
                text += "  term \(state.term)  vote \(state.vote)  commit \(state.commit)"
            }
            if let index = content.truncateAfter { text += "  cut after \(index)" }
            if let mark = content.snapshot { text += "  snapshot \(mark.index)" }
            if let configuration = content.configuration {
                text += "  voters " + configuration.voters.map { "\($0)" }.joined(separator: ",")
            }
            return content.entries.reduce(text + "\n") { text, entry in
                text + "    entry \(entry.index)  term \(entry.term)  \(LogSummary.name(of: entry.kind))  "
                    + "\(entry.body.count + entry.sealed.count) bytes\n"
            }
        }
    }

    private static func object(_ item: LogSurvey.Item) -> JSONObject {
        func located(_ what: String, _ file: String, _ offset: Int) -> JSONObject {
            ["What": .string(what), "File": .string(file), "Offset": .integer(Int64(offset))]
        }
        switch item {
        case .segment(let segment):
            return [
                "What": "segment", "File": .string(segment.name), "First": number(segment.firstIndex.rawValue),
                "Key": .integer(Int64(segment.keyID)),
            ]
        case .damage(let file, let offset): return located("damage", file, offset)
        case .torn(let file, let offset): return located("unfinished", file, offset)
        case .reached(let position):
            return ["What": "tail", "Last": number(position.index.rawValue), "Term": number(position.term.rawValue)]
        case .record(let record):
            var object = located("record", record.file, record.offset)
            object["Ordinal"] = number(record.ordinal)
            object["Bytes"] = .integer(Int64(record.bytes))
            guard let content = record.content else { return object }
            if let state = content.hardState {
                object["Term"] = number(state.term.rawValue)
                object["Vote"] = number(state.vote.rawValue)
                object["Commit"] = number(state.commit.rawValue)
            }
            if let index = content.truncateAfter { object["CutBehind"] = number(index) }
            if let mark = content.snapshot { object["Snapshot"] = number(mark.index.rawValue) }
            if let configuration = content.configuration {
                object["Voters"] = .array(configuration.voters.map { number($0.rawValue) })
            }
            object["Entries"] = .array(
                content.entries.map { entry in
                    [
                        "Index": number(entry.index.rawValue), "Term": number(entry.term.rawValue),
                        "Kind": .string(LogSummary.name(of: entry.kind)),
                        "Bytes": .integer(Int64(entry.body.count + entry.sealed.count)),
                    ]
                })
            return object
        }
    }
}
