import Model
import Testing

/// The compiler writes code to copy each inline field, so a large record slows both the build and the daemon.
/// If one of these fails, box the submessage that was added.
@Suite struct MessageSizeTests {
    @Test func `records and specs keep their large parts behind pointers`() {
        #expect(MemoryLayout<Service>.size <= 320)
        #expect(MemoryLayout<StoredTask>.size <= 400)
        #expect(MemoryLayout<ServiceSpec>.size <= 200)
        #expect(MemoryLayout<TaskSpec>.size <= 256)
    }
}
