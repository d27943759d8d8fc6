import DomainNames
import Testing

@Suite struct ServiceDomainTests {
    @Test(arguments: [
        ("shop_api", "api.shop"), ("web", "web"), ("My-Shop_read_DB", "db.read.my-shop"),
        ("shop__api", "xapix.xx.xshopx.x--x"), ("shop-_api", "xapix.xshop-x.x--x"), ("x--x_a", "xax.xx--xx.x--x"),
    ])
    func `a service's name never changes`(service: String, start: String) {
        #expect(ServiceDomain.name(of: service) == start + ".conclave.internal")
    }

    @Test func `every service has a valid host name, and no two have the same`() {
        var (services, endings) = ([String](), [""])
        for _ in 0..<7 {
            endings = endings.flatMap { start in ["x", "-", "_"].map { start + $0 } }
            services += endings.filter { $0.last == "x" }.map { "x" + $0 }
        }
        // The longest, and those that spell out a padded name.
        services += ["_", "-", "a"].map { "a" + String(repeating: $0, count: 61) + "a" }
        services += [String(repeating: "a", count: 60) + "-_a", "x--x_xxx_xx_xxx", "x--x_xx-x_xxx"]
        let names = services.map(ServiceDomain.name)
        #expect(Set(names).count == services.count)
        for name in names {
            let labels = name.split(separator: ".", omittingEmptySubsequences: false)
            #expect(name.count <= 253 && !name.contains("_") && ServiceDomain.contains(name))
            #expect(labels.allSatisfy { (1...63).contains($0.count) && $0.first != "-" && $0.last != "-" }, "\(name)")
        }
    }

    @Test func `a service is kept from all of the domain but its own name`() {
        for name in [
            "conclave.internal", "*.shop.conclave.internal", "DB.shop.Conclave.Internal", "a.conclave.internal.",
        ] {
            #expect(ServiceDomain.withholds(name, from: "shop_api"), "\(name)")
        }
        for name in [
            "API.shop.conclave.internal", "", ".", "internal", "myconclave.internal", "conclave.internal.example",
        ] {
            #expect(!ServiceDomain.withholds(name, from: "shop_api"), "\(name)")
        }
    }
}
