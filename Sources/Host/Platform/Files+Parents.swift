extension Files {
    /// Makes a folder unless it exists. Its missing parents get the mode 0755.
    package func makeFolderWithParents(_ path: String, mode: UInt32) throws(SystemError) {
        guard !path.isEmpty, try status(path) == nil else { return }
        guard !path.hasSuffix("/") else { return try makeFolderWithParents(String(path.dropLast()), mode: mode) }
        try makeFolderWithParents(String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]), mode: 0o755)
        try makeDirectory(path, mode: mode)
    }
}
