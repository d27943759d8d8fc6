import DriverContract
import Testing

/// What the command line and the sender conclude from a URL, and from a monitor's answer.
struct NotifyContractTests {
    @Test(arguments: [
        ("https://hooks.slack.com/services/T1/B1/x", NotifyContract.Format?.some(.slack)),
        ("\u{feff} https://chat.example/hooks/x \r\n", .mattermost),
        ("https://discord.com/api/webhooks/1/x?wait=true", .discord),
        ("https://discord.com/api/webhooks/1/x/slack\n", .slack),
        ("https://ntfy.sh/alerts", .ntfy), ("https://:tk_x@ntfy.example.org:8443/alerts", .ntfy),
        ("https://ntfy.sh@push.example/alerts", nil), ("https://push.example/x?auth=a/hooks/b", nil),
        ("https://flows.example/workflows/1/triggers/manual/paths/invoke?sig=x", nil), ("https://", nil), ("", nil),
    ])
    func `a URL shows its format by its path, or by ntfy's host name`(url: String, format: NotifyContract.Format?) {
        #expect(NotifyContract.Format.recognise(url.utf8) == format)
    }

    @Test(arguments: [
        ("OK (not found)", MonitorRefusal?.some(.unknownCheck)), ("Not Found\n", .unknownCheck),
        (#"{"ok":false,"msg":"Monitor not found or not active."}"#, .unknownCheck),
        ("OK (rate limited)", .rateLimited), (#"{ "ok": false }"#, .other),
        ("OK", nil), ("", nil), (#"{"ok":true}"#, nil), (String(repeating: "<p>", count: 200) + "not found", nil),
    ])
    func `a short answer can show that a heartbeat was not counted`(answer: String, refusal: MonitorRefusal?) {
        #expect(MonitorRefusal(answer: Array(answer.utf8)) == refusal)
    }
}
