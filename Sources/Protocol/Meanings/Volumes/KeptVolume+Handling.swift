import Model

extension KeptVolume {
    /// The hexadecimal digits that follow the task's name in a kept volume's name.
    package static let suffixDigits = 12

    /// Begins the labels that say whose a volume is. No spec may set one, or a stack could claim another's volumes.
    package static let labelPrefix = "conclave.volume."

    package var slot: UInt64 { task.split(separator: ".").last.flatMap { UInt64($0) } ?? 0 }

    /// When its latest container was created, also for a row of an earlier release.
    package var lastUse: Timestamp { max(lastStart, since) }

    /// Whether the slot's next task gets it if the image's files stay the same.
    package var isHandedOn: Bool { !parent.isEmpty || isWritten || imageFiles?.hasFiles == false }

    /// Tells a user that the slot's next task starts without this volume.
    package var leftNotice: String {
        let node = holder.map { " on node \($0.nodeName)" } ?? ""
        return
            "the data at \(target) stays behind in volume \(name)\(node); unless a rollback brings it back, see conclave problem ls"
    }

    /// Whether an engine or a node may have given this name to an unnamed volume.
    package static func isPossibleName(_ name: String) -> Bool {
        let digits = name.reversed().prefix(while: \.isHexDigit).count
        guard digits < name.count else { return digits == 64 }
        return digits == suffixDigits && name.dropLast(digits).hasSuffix("-") && name.contains(".")
    }
}

extension FileDigest {
    package var hasFiles: Bool { shape != 0 }
}
