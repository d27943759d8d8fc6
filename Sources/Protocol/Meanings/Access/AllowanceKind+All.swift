import Model

extension AllowanceKind {
    package static let all: [AllowanceKind] = names.dropFirst().map { AllowanceKind(rawValue: $0.0) }
}
