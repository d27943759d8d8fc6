import Wire

extension GrantPosition: Comparable {
    package init(grant: String, volume: String = "") {
        self.init()
        self.grant = grant
        self.volume = volume
    }

    public static func < (left: Self, right: Self) -> Bool { (left.grant, left.volume) < (right.grant, right.volume) }
}
