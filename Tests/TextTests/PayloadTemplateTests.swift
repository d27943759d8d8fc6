import Bytes
import Testing
import Text

@Suite struct PayloadTemplateTests {
    private static func fill(_ text: Bytes, value: Bytes, isSecret: Bool = false) throws(TextError) -> Bytes {
        let inputs = PayloadTemplate.Inputs(
            context: ["Task": ["Slot": "2"], "Service": ["Labels": ["b": "2", "a": "1"]]],
            content: { _, _ in SecretBox(SecretBytes(copying: value)) }, variable: { $0 == "MODE" ? "fast" : "" })
        var left = PayloadTemplate.Limits.workBytes
        let box = SecretBox(SecretBytes(copying: text))
        return unsafe try PayloadTemplate.fill(box, isSecret: isSecret, from: inputs, within: &left).text
            .borrow { unsafe Bytes($0) }
    }

    /// The result, or the error.
    private static func outcome(_ text: String, _ value: String = "a b/'\"\n", isSecret: Bool = false) -> String {
        do { return try fill(Bytes(utf8: text), value: Bytes(utf8: value), isSecret: isSecret).text ?? "?" } catch {
            return "\(error)"
        }
    }

    private static let results: [(String, String)] = [
        (#"<{{secret "x"}}>"#, "<a b/'\"\n>"), (#"{{config "x" | trim | url}}"#, "a%20b%2F%27%22"),
        (#"{{secret "x" | urlquery}}"#, "a+b%2F%27%22%0A"), (#"{{secret "x" | json}}"#, #""a b/'\"\n""#),
        (#"{{secret "x" | trim | shell}}"#, #"'a b/'\''"'"#), (#"{{secret "x" | base64}}"#, "YSBiLyciCg=="),
        (#"{{secret "x" | trim | html}}"#, "a b/&#39;&#34;"), (#"{{secret "x" | js}}"#, #"a b/\'\"\u000A"#),
        (#"{{yaml "\u0085é\u2028"}}"#, #""\u0085é\u2028""#), (#"{{env "MODE"}}{{env "NONE"}}"#, "fast"),
        (#"{{$a := slice (secret "x") 0 1}}{{printf "%03d%%%s:%q." 7 $a $a}}"#, #"007%a:"a"."#),
        (
            #"{{with slice (secret "x") 2 3}}{{join "-" . $.Task.Slot .}}{{print . 1 2}}{{println . 3}}{{end}}"#,
            "b-2-bb1 2b 3\n"
        ),
        (#"{{len (secret "x")}} {{eq (secret "x") "no" (config "x")}} {{ne (secret "x") ""}}"#, "7 true true"),
        (#"{{or (slice (secret "x") 0 0) "none"}}"#, "none"), ("{{if false}}x{{end}}", ""),
        ("{{range $k, $v := .Service.Labels}}{{$k}}={{$v}};{{end}}", "a=1;b=2;"),
        ("a\r\n{{- /* \" }} */ -}}\r\n{{-\r\n\"{{}}\"\r\n-}} b\r\n", "a{{}}b\r\n"),
    ]

    @Test(arguments: results) func `actions give their results`(text: String, expected: String) {
        #expect(Self.outcome(text) == expected)
    }

    private static let mistakes: [(String, String)] = [
        ("a\n\n{{secert 1}}", "line 3: function \"secert\" not defined"),
        ("\n{{.Task", "line 2: an action is not closed"),
        ("{{if false}}\n{{.Node.Name}}{{end}}", "line 2: there is no field .Name"),
        ("{{secret 1}}", "line 1: secret needs a name"), (#"{{upper (secret "x")}}"#, "line 1: upper can't take"),
        (String(repeating: "{{1}}", count: 6554), "line 1: the actions have more than"),
    ]

    @Test(arguments: mistakes.indices) func `a mistake is found without a task`(place: Int) {
        let (text, expected) = Self.mistakes[place]
        let error = #expect(throws: TextError.self) {
            try PayloadTemplate(checking: Bytes(utf8: text), isSecret: false)
        }
        #expect(error?.description.hasPrefix(expected) == true)
    }

    @Test func `names are collected from all branches`() throws {
        let text = #"{{if secret "b"}}{{url (secret "a")}}{{else}}{{config (env "C")}}{{end}}"#
        let names = try PayloadTemplate(checking: Bytes(utf8: text), isSecret: false).names
        #expect(names == [.secret: ["a", "b"], .config: [""]])
    }

    @Test(arguments: [
        "range $v}}{{end", "$v.Field", "secret $v", "env $v", "index $v 1", "printf $v", "slice $v $v", "lt $v 1",
    ])
    func `no error quotes a value`(action: String) {
        let error = Self.outcome("{{$v := secret `x`}}{{\(action)}}", "hunter2")
        #expect(error.hasPrefix("line 1: ") && !error.contains("hunter2"))
    }

    @Test func `no error quotes a secret that only looks like a template`() {
        #expect(Self.outcome("pw{{hunter2}}", isSecret: true).hasPrefix("line 1: the action is invalid"))
    }

    @Test func `any bytes pass through, but not into a string`() throws {
        let text = Bytes([0xef, 0xbb, 0xbf, 0xe9] + "{{secret `x`}}".utf8)
        #expect(try Self.fill(text, value: [0, 0xff]) == [0xef, 0xbb, 0xbf, 0xe9, 0, 0xff])
        for text in [
            Bytes(utf8: "{{secret `x` | json}}"), Bytes(utf8: "{{secret `x` | shell}}"), [0xff, 0xfe, 0x7b, 0],
        ] {
            #expect(throws: TextError.self) { try Self.fill(text, value: [0, 0xff]) }
        }
    }

    @Test func `size and steps are bounded`() {
        let doubling = "{{$v := secret `x`}}" + String(repeating: "{{$v = print $v $v}}", count: 60)
        let loops = String(repeating: "{{range $.Service.Labels}}", count: 30) + String(repeating: "{{end}}", count: 30)
        for text in [doubling, loops] { #expect(Self.outcome(text).hasSuffix("takes too many steps")) }
        let third = String(repeating: "x", count: PayloadTemplate.Limits.resultBytes / 3)
        let thrice = String(repeating: "{{secret `x`}}", count: 3)
        #expect(Self.outcome(thrice, third).utf8.count == PayloadTemplate.Limits.resultBytes)
        #expect(Self.outcome(thrice + ".", third) == "the result has more than 1023999 bytes")
    }
}
