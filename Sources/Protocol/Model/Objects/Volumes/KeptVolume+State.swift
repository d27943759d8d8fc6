import Wire

extension KeptVolume {
    package var isKept: Bool { kind != .disposable && !DisposablePaths.include(target) }

    /// Whether a container still has it.
    package var isInUse: Bool { until == .zero }

    /// Whether it is written, or may have been since it was last examined.
    package var mayBeWritten: Bool { isWritten || isInUse }

    /// The places above and below it, whose home it shares.
    package var anchors: [String] { [parent, child].filter { !$0.isEmpty } }
}
