import Meanings
import Model
import Text

extension NetworkSpec {
    /// Reads the body of `POST /networks/create`. The manager checks name, driver and subnet.
    package init(apiJSON: JSON) throws(Failure) {
        self.init()
        var fields = try JSONFields(apiJSON, "")
        name = try fields.string("Name")
        labels = try fields.labels("Labels").storedLabels(held: nil)
        driver = try fields.string("Driver")
        isInternal = try fields.bool("Internal")
        isAttachable = try fields.bool("Attachable")
        options = try fields.labels("Options")
        subnet = try Self.readSubnet(fields.object("IPAM"))
        if try fields.word("Scope", of: "swarm", "global", "local") == "local", driver.isEmpty { driver = "bridge" }
        if try fields.optionalBool("EnableIPv4") == false {
            throw fields.unsupported("EnableIPv4=false", why: "every network has IPv4 addresses")
        }
        // A name is always unique.
        fields.ignore("CheckDuplicate")
        try fields.refuse("EnableIPv6", why: "networks have only IPv4 addresses; published ports answer on IPv6 too")
        try fields.refuse("Ingress", why: "the cluster creates \(Network.ingressName) by itself when a port needs it")
        try fields.refuse("ConfigOnly", "ConfigFrom", why: "each network has its own options")
        try fields.finish()
    }

    private static func readSubnet(_ fields: consuming JSONFields) throws(Failure) -> String {
        let why = "the cluster gives out a network's addresses"
        var subnet = ""
        for var pool in try fields.objects("Config") {
            let text = try pool.string("Subnet")
            let gateway = try pool.string("Gateway")
            guard text.isEmpty || subnet.isEmpty else {
                throw pool.unsupported("Subnet", why: "a network has one subnet")
            }
            guard gateway.isEmpty || gateway == Subnet(text)?.gateway.description else {
                throw pool.unsupported("Gateway", why: "a network's gateway is the first address of its subnet")
            }
            try pool.refuse("IPRange", "AuxiliaryAddresses", why: why)
            try pool.finish()
            if !text.isEmpty { subnet = text }
        }
        try fields.word("Driver", of: "default")
        try fields.refuse("Options", why: why)
        try fields.finish()
        return subnet
    }
}
