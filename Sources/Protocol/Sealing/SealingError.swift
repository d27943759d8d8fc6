/// The reason why sealed data can't be opened. It never reveals which byte or check failed.
package enum SealingError: Error, Equatable {
    /// The key is wrong, or the data was changed or sealed for another context.
    case refused
    /// The keyring has no key of this epoch.
    case missingKey(epoch: UInt32)
    /// A newer version sealed the data.
    case unknownSuite(UInt32)
}
