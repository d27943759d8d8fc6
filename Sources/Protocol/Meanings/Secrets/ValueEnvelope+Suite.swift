import Model

extension ValueEnvelope {
    package static let suite1: UInt32 = 1
}
