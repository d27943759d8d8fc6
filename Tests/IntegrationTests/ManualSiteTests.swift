import Foundation
import TestSupport
import TestTraits
import Testing

/// The manual as `Tools/site` renders it, copied elsewhere and read without a web server.
@Suite(.ownProcess, .serialized) final class ManualSiteTests {
    private let base = URL(filePath: "/tmp/conclave-test-site-\(UUID().uuidString.prefix(8))")
    private var site: URL { base.appending(path: "html") }

    init() throws {
        let rendered = try run(Repository.root.appending(path: "Tools/site").path, ["--out", site.path])
        try #require(rendered.output == site.path + "/index.html\n", "\(rendered.all)")
    }

    deinit { try? FileManager.default.removeItem(at: base) }

    /// Every match in the site's pages, by the page's path.
    private func matches(_ pattern: String) throws -> [String: [String]] {
        let lines = try run("/usr/bin/env", ["-C", site.path, "grep", "-roP", "--include=*.html", pattern]).lines
        return Dictionary(grouping: lines) { String($0.prefix { $0 != ":" }) }
            .mapValues { $0.map { String($0.drop { $0 != ":" }.dropFirst()) } }
    }

    @Test func `every page of the index is in the navigation, and has the anchors that GitHub gives it`() throws {
        let index = try Markdown("\(Markdown.manual)/README.md")
        // `ManualTests` reports the links to pages that do not exist.
        let pages = Set(index.links.map(index.file)).filter { page in
            page.hasSuffix(".md") && FileManager.default.fileExists(atPath: Repository.root.appending(path: page).path)
        }
        try #require(pages.count > 50)
        let navigation = try #require(try matches(#"href="\K[^"]*(?=" class="md-nav__link)"#)["index.html"])
        let anchors = try matches(#"<h\d id="\K[^"]*"#)
        for page in pages.sorted() {
            let path = page.replacing("README.md", with: "index.html").replacing(".md", with: ".html")
            #expect(Set([path]).subtracting(navigation) == [])
            #expect(Set(try Markdown(page).anchors).subtracting(anchors[path] ?? []) == [], "\(page)")
        }
    }

    @Test func `the site has every file that it loads or links to, and none of the tests' hidden commands`() throws {
        #expect(try run("/usr/bin/find", [site.path, "-type", "l"]).output == "")
        // Only a link that the reader follows may lead to another host.
        let targets = try matches(##"<(a [^>]*href="(?!https?:)|(link|script|img) [^>]*(href|src)=")\K[^"#]+"##)
        try #require(targets.count > 50)
        let missing = targets.flatMap { page, links in
            let folder = site.appending(path: page).deletingLastPathComponent().path
            return Set(links).filter { !FileManager.default.fileExists(atPath: "\(folder)/\($0)") }
                .map { "\(page): \($0)" }
        }
        #expect(missing == [])
        #expect(try matches(#"(<|&lt;)!-- \w*\$ .*"#) == [:])
    }

    @Test func `the search finds a word, a flag and a path, and the pages fit a phone`() throws {
        let browser = try Browser(in: base.path)
        defer { browser.close() }
        func waitTrue(_ condition: String) throws {
            #expect(try eventually(within: 60) { try browser.evaluate(condition) == "true" }, "\(condition)")
        }
        try browser.call("Emulation.setFocusEmulationEnabled", ["enabled": true])
        for (width, query, page) in [
            (1400, "mariadb", "MariaDB"), (1400, "--autolock", "LockManagers"), (360, "conclaved.conf", "Settings"),
        ] {
            try browser.resize(width: width)
            try browser.call("Page.navigate", ["url": "file://\(site.path)/index.html?q=\(query)"])
            try waitTrue("!!document.querySelector('.md-search-result__link[href*=\"/\(page).html\"]')")
        }
        try browser.call("Page.navigate", ["url": "file://\(site.path)/\(Markdown.manual)/Users/Start/Comparison.html"])
        try waitTrue(
            "!!document.querySelector('.md-typeset__table') && document.documentElement.scrollWidth <= innerWidth")
    }
}
