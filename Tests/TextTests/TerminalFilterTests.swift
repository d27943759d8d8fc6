import Testing
import Text

@Test(arguments: [
    ("plain\tä€\r", "plain\tä€"), ("\u{1b}[1;38:5:9mred", "\u{1b}[1;38:5:9mred\u{1b}[0m"),
    ("a\u{1b}[2J\u{1b}[1;1Hb\u{8}\u{7}", "ab"), ("\u{1b}]52;c;cm0=\u{7}a\u{1b}]0;title\u{1b}\\b", "ab"),
    ("\u{9b}6na\u{90}$q\u{9c}b", "ab"), ("\u{1b}[>4;2ma\u{1b}(0b\u{1b}cc", "abc"), ("cut\u{1b}[3", "cut"),
])
func `a terminal gets colours, and no other control sequence`(_ line: String, _ shown: String) {
    #expect(String(decoding: line.utf8.keepingOnlyColours, as: UTF8.self) == shown)
}
