/// What keeps the tasks of a simulated image from starting. It is the last word of the image's tag.
enum ImageFlaw: String {
    /// These show when a node fetches the image, and so in a proof.
    case missing, processor
    /// Another program takes the port, sometimes only after the proof.
    case port
    /// This shows only at the start.
    case mount
    /// Its first pull on each host takes longer than any time limit.
    case slow

    static let slowPullSeconds: UInt64 = 1000

    init?(of image: String) { self.init(rawValue: String(image.split(separator: "-").last ?? "")) }
}
