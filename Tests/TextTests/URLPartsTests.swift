import Testing
import Text

@Suite struct URLPartsTests {
    @Test(arguments: [
        ("db", "db", "db"), ("db:5432/shop", "db:5432", "db"), ("jdbc:mysql://ann:p@w@db:1/a?b=c@d", "db:1", "db"),
        ("https://[::1]:5000/v2", "[::1]:5000", "[::1]"), ("r.test/a://b.test", "r.test", "r.test"),
        ("https://r.test?a=/b", "r.test", "r.test"), ("https://", "", ""), ("", "", ""),
        ("-Dlog=/a -Durl=mysql://db/b", "db", "db"),
    ])
    func `the server is found with and without a scheme, a login and a port`(url: String, server: String, host: String)
    {
        #expect(URLParts(url).server == server)
        #expect(URLParts(url).host == host)
    }
}
