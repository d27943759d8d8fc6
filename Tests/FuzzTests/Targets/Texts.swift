import Bytes
import Certificates
import Masking
import Model
import Text
import Worker

extension FuzzTarget {
    /// A JSON text. A parsed value is written as text that parses again and is then written identically.
    static let json = FuzzTarget(
        name: "json",
        variants: 15,
        seeds: {
            [
                #"{"a": [1, -2.5e3, true, null], "b\u00e9\ud83d\ude00": "x\n"}"#, "[[[]], {}]", "-0", "1e400",
                "9223372036854775808",
            ]
            .map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            guard let value = try? unsafe JSON.read([UInt8](input)) else { return }
            for text in [value.text, value.indentedText] {
                guard let again = try? JSON.read(text) else { throw Broken("the output does not parse: \(text)") }
                try Broken.unless(again.text == value.text, "\(text) is written again as \(again.text)")
            }
        })

    /// A line of a task's output on its way to a terminal, which gets no control but tabs and colours.
    static let terminalLine = FuzzTarget(
        name: "terminal-line",
        variants: 15,
        seeds: {
            ["\u{1b}[1;31mred\u{1b}[0m\r", "\u{1b}]0;title\u{7}\u{9b}2J\u{1b}(0", "\u{1b}P$q\u{1b}\\é"].map {
                Bytes(utf8: $0)
            }
        },
        run: { (input) throws(Broken) in
            let shown = String(decoding: unsafe [UInt8](input).keepingOnlyColours, as: UTF8.self)
            let bare = shown.replacing(/\x{1b}\[[0-9:;]*m|\t/.matchingSemantics(.unicodeScalar), with: "")
            try Broken.unless(
                !bare.unicodeScalars.contains { $0.properties.generalCategory == .control },
                "\(shown.printable) has a control")
        })

    /// A template, filled in from a small value.
    static let template = FuzzTarget(
        name: "template",
        variants: 3,
        seeds: {
            [
                "{{.Name}} {{.Spec.Labels}} {{$.ID}}", "{{range .List}}{{.}}{{else}}none{{end}}",
                "{{if eq .Count 3}}a{{else if .Name}}b{{end}}", "{{json . | upper}} {{- index .List 0 -}} x",
                "{{with (index .Spec.Labels \"a\")}}{{truncate . 2}}{{join (split . \",\") \";\"}}{{end}}",
                "{{$n := 0}}{{range $k, $v := .Spec.Labels}}{{$n = pad (title $k) 1 2}}{{break}}{{end}}{{println $n}}",
                #"{{printf "%-8.2s %+05d %#x %[4]*[5]g %q\x1b" .Name .Count .ID 9 .Ratio (slice .List 1 2)}}"#,
            ]
            .map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            guard let text = unsafe Bytes(input).text else { return }
            for dialect in [Template.Dialect.format, .placeholders] {
                var left = 1 << 16
                guard let template = try? Template(text, dialect), let filled = try? template.fill(value, within: &left)
                else { continue }
                try Broken.unless(filled.utf8.count <= 1 << 16, "the output exceeds its budget")
                _ = try? template.fill(value)
            }
        })

    private static let value: JSON = [
        "ID": "x1", "Name": "web", "Count": 3, "Ratio": 0.5, "Empty": nil, "List": ["a", 2, ["b"]],
        "Spec": ["Labels": ["a": "1,2", "b": ""]],
    ]

    /// Sizes, durations and points in time, as people write them.
    static let quantities = FuzzTarget(
        name: "quantities",
        variants: 15,
        seeds: {
            ["1.5 GiB", "512m", "1h2m3.5s", "-90ms", "2026-01-02T03:04:05.6Z", "9223372036854775807ns"].map {
                Bytes(utf8: $0)
            }
        },
        run: { (input) throws(Broken) in
            guard let text = unsafe Bytes(input).text else { return }
            if let count = try? Quantities.read(bytes: text) { _ = Quantities.bytes(count) }
            if let duration = try? Moments.read(duration: text) {
                let again = try? Moments.read(duration: Moments.duration(duration))
                try Broken.unless(again == duration, "\(duration) ns came back as \(again ?? 0)")
            }
            if let moment = try? Moments.read(timestamp: text) {
                let again = try? Moments.read(timestamp: Moments.timestamp(moment))
                try Broken.unless(again == moment, "\(moment) came back as \(again ?? 0)")
            }
            _ = text.precedesNaturally("a10")
        })
}

extension FuzzTarget {
    /// A secret's value, as its certificate's end is looked for, and as it is taken out of a program's output.
    static let values = FuzzTarget(
        name: "values",
        seeds: {
            let fields: [UInt8] = [
                0x30, 0x82, 1, 0, 0x30, 0x7f, 0xa0, 0, 2, 1, 1, 0x30, 0, 0x30, 0, 0x30, 0x20, 23, 0, 23, 13,
            ]
            let der = Bytes(fields + Array("300131120000Z".utf8))
            let pem = "-----BEGIN CERTIFICATE-----\n\(Base64.text(der))\n-----END CERTIFICATE-----\n"
            return [der, Bytes(utf8: pem), Bytes(utf8: "      x\n      ")]
        },
        run: { (input) throws(Broken) in
            let bytes = unsafe Bytes(input)
            _ = (CertificateEnd.find(in: bytes), CertificateEnd.findFirst(in: bytes))
            guard bytes.contains(where: { $0 > 0x20 }), bytes.count <= 512 else { return }
            var tail = OutputTail()
            tail.appendOutput(bytes)
            let text = tail.takeOutput(hiding: [SecretBox(SecretBytes(copying: bytes))]).oneLine().shown.revealed
            // Blanks at the value's end are no part of it, and may split the mark in two.
            let isHidden = text.split(separator: " ").allSatisfy { $0 == "***" }
            var allowed = visibleParts(of: Array(bytes)).map { min($0, 0x80) }[...]
            let isWithin = text.unicodeScalars.filter { $0 != "*" && $0 != " " }.allSatisfy { shown in
                allowed = allowed.drop { UInt32($0) != min(shown.value, 0x80) }
                return allowed.popFirst() != nil
            }
            try Broken.unless(
                isHidden || isWithin && !visibleParts(of: Array(bytes)).isEmpty, "a quoted value is shown")
        })

    /// The PEM labels of a value, which are no secret, and the pieces between them that are too short to be recognised.
    private static func visibleParts(of value: [UInt8]) -> [UInt8] {
        let value = value.dropLast(value.reversed().prefix { $0 <= 0x20 }.count)
        var (visible, start) = ([UInt8](), 0)
        for line in value.split(separator: 0x0a) {
            let label = line.prefix(64).prefix { "- ABCDEFGHIJKLMNOPQRSTUVWXYZ".utf8.contains($0) }
            guard String(decoding: label, as: UTF8.self).wholeMatch(of: /-----(BEGIN|END) .*-----/) != nil else {
                continue
            }
            visible += label.startIndex - start < 6 ? value[start..<label.endIndex] : label
            start = label.endIndex
        }
        return start > 0 && value.count - start < 6 ? visible + value[start...] : visible
    }
}

extension FuzzTarget {
    /// The kernel's tables of a task's sockets.
    static let socketTables = FuzzTarget(
        name: "socket-tables",
        seeds: {
            ["0: 00000000:0050 00000000:0000 0A 0\n1: 0200C00A:0050 0300C00A:9C40 01 0\nTcp: PassiveOpens\nTcp: 7\n"]
                .map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            let text = unsafe String(decoding: input, as: UTF8.self)
            let clients = TaskClients(tcp: text, udp: "", counters: text)
            try Broken.unless(clients.listens || !clients.isBusy, "a task that does not listen has a client")
        })
}
