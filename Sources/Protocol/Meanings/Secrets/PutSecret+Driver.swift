import Model

extension PutSecret {
    /// Whether the request leaves the value to a driver.
    package var awaitsDriver: Bool { spec?.driver != nil && value == nil && change?.recipe.isEmpty != false }
}
