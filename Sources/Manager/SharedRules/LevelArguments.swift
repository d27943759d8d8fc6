import Model

// For callers outside apply that still name a level. Delete this file once none does.

extension TaskData {
    package init(_ spec: TaskSpec?, slot: UInt64, of service: Service, level: UInt32) {
        self.init(spec, slot: slot, of: service, earlier: EarlierRules(level: level))
    }
}

extension Placeholders {
    package init(tryOut spec: ServiceSpec, level: UInt32) {
        self.init(tryOut: spec, earlier: EarlierRules(level: level))
    }
}
