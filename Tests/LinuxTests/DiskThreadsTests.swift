import Dispatch
import Linux
import Synchronization
import Testing

@Suite struct DiskThreadsTests {
    @Test func `jobs that wait for a disk wait together, and hold up no job that computes`() {
        let (loop, disk) = (Loop(), DispatchSemaphore(value: 0))
        let begun = Atomic(0)
        var (written, isComputed) = (0, false)
        for _ in 0..<200 {
            loop.diskJob {
                begun.add(1, ordering: .relaxed)
                disk.wait()
            } done: {
                written += 1
            }
        }
        // The loop wakes only for a result, so jobs follow each other until enough threads wait.
        func compute() {
            loop.job({ begun.load(ordering: .relaxed) }) { if $0 >= 32 { isComputed = true } else { compute() } }
        }
        compute()
        #expect(loop.wait { isComputed } && written == 0)
        for _ in 0..<200 { disk.signal() }
        #expect(loop.wait { written == 200 })
    }
}
