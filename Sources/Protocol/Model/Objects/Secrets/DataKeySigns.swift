import Wire

extension Secret {
    package var isMarkedAsDataKey: Bool { spec?.applicationKey == .data }
}
