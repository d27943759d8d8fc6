import Bytes
import Text

extension FuzzTarget {
    /// A secret or config as a template; and the same bytes as a value that is quoted.
    static let payload = FuzzTarget(
        name: "payload",
        variants: 3,
        seeds: {
            [
                #"url: pg://app:{{secret "db" | trim | url}}@{{env "HOST"}}/{{.Task.Slot}} {{- /* " */ -}} ."#,
                #"{{$v := config "c"}}{{printf "%s:%3d%%%q" $v 7 $v | base64}}{{join "," $v (slice $v 1 3) | shell}}"#,
                #"{{range $k, $v := .Service.Labels}}{{with secret $k}}{{yaml .}}{{js .}}{{html $v}}{{end}}{{end}}"#,
                #"{{if eq (secret `a`) "b"}}{{len (secret "a")}}{{else}}{{println (or (secret "b") 1) | json}}{{end}}"#,
            ]
            .map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            let bytes = unsafe Bytes(input)
            try checkPayload(bytes)
            guard let text = bytes.text, bytes.count < 4096 else { return }
            let quoted = try? fillPayload(Bytes(utf8: "{{secret `x` | json}}"), value: bytes)
            try Broken.unless(quoted.flatMap { try? JSON.read($0.array) } == .string(text), "json changes the value")
        })

    private static let payloadBudget = 1 << 17

    private static func checkPayload(_ text: Bytes) throws(Broken) {
        // No input contains the digits of its own hash.
        let value = "\(text.reduce(UInt64(1) << 62) { $0 &* 1_099_511_628_211 &+ UInt64($1) } | 1 << 63)"
        let names = (try? PayloadTemplate(checking: text, isSecret: false))?.names ?? [:]
        var fault: String?
        do throws(TextError) {
            let filled = try fillPayload(text, value: Bytes(utf8: value)) { kind, name in
                if names[kind]?.contains(where: ["", name].contains) != true { fault = "an unlisted name is read" }
            }
            if filled.count > payloadBudget { fault = "the result exceeds its budget" }
        } catch {
            if error.description.contains(value) { fault = "an error quotes the value" }
        }
        if let fault { throw Broken(fault) }
    }

    private static func fillPayload(
        _ text: Bytes, value: Bytes, reading: @escaping (PayloadTemplate.Kind, String) -> Void = { _, _ in }
    ) throws(TextError) -> Bytes {
        let inputs = PayloadTemplate.Inputs(
            context: ["Task": ["Slot": "1"], "Service": ["Labels": ["a": "<1>", "b": ""]]],
            content: { kind, name in
                reading(kind, name)
                return SecretBox(SecretBytes(copying: value))
            }, variable: { $0 })
        var left = payloadBudget
        let box = SecretBox(SecretBytes(copying: text))
        return unsafe try PayloadTemplate.fill(box, isSecret: false, from: inputs, within: &left).text
            .borrow { unsafe Bytes($0) }
    }
}
