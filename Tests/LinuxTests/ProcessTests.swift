import Bytes
import Glibc
import Linux
import Platform
import Testing

@Suite(.serialized) struct ProcessTests {
    /// Runs a script and returns its output, read from a pipe.
    private func output(_ loop: Loop, _ script: String, _ change: (inout SpawnRequest) -> Void = { _ in }) throws
        -> String
    {
        let pipe = try loop.openPipe()
        let process = try loop.shell(script) {
            $0.descriptors = [(child: 1, ours: pipe.write), (child: 2, ours: pipe.write)]
            change(&$0)
        }
        pipe.write.close()
        let recorder = Recorder()
        try loop.openPipeStream(pipe.read).startEvents(recorder)
        #expect(loop.end(of: process) != nil)
        #expect(loop.wait { recorder.reason != nil })
        return recorder.text
    }

    @Test func `a child has the descriptors it was given, by its own numbers, and no other`() throws {
        let loop = Loop()
        let first = try loop.openPipe()
        let second = try loop.openPipe()
        defer { for each in [first.read, first.write, second.read, second.write] { each.close() } }
        // Crossed on purpose: each wants the number that the other one has here.
        let found = try output(
            loop, "readlink /proc/self/fd/\(first.read.number) /proc/self/fd/\(second.read.number); ls /proc/$$/fd"
        ) {
            $0.descriptors += [
                (child: first.read.number, ours: second.read), (child: second.read.number, ours: first.read),
            ]
        }
        let lines = found.split(separator: "\n").map(String.init)
        #expect(lines.first == target(of: second.read.number))
        #expect(lines.dropFirst().first == target(of: first.read.number))
        let expected = [0, 1, 2, first.read.number, second.read.number].map(String.init).sorted()
        #expect(lines.dropFirst(2).sorted() == expected)
    }

    @Test func `a child's signals are at their defaults and unblocked, even those that the parent handles`() throws {
        let loop = Loop()
        let listening = try loop.onSignal(SIGUSR1) {}
        let found = try output(loop, "exec cat /proc/self/status")
        listening.cancel()
        var seen = 0
        for line in found.split(separator: "\n") {
            let parts = line.split(whereSeparator: \.isWhitespace)
            guard ["SigBlk:", "SigIgn:", "SigCgt:"].contains(parts[0]) else { continue }
            seen += 1
            // 32 and 33 are the C library's own and not ours to change.
            #expect(UInt64(parts[1], radix: 16)! & ~(3 << 31) == 0, "\(line)")
        }
        #expect(seen == 3)
    }

    @Test func `a process is adopted by its ID and start time, and not when the ID was reused`() throws {
        let loop = Loop()
        let process = try loop.shell("exec sleep 600")
        #expect(throws: SystemError.self) { try loop.adoptProcess(pid: process.pid, startTime: process.startTime + 1) }
        let same = try loop.adoptProcess(pid: process.pid, startTime: process.startTime)
        #expect(same.startTime == process.startTime)
        var status: Platform.ExitStatus?
        same.onExit { status = $0 }
        #expect(try same.signal(SIGKILL))
        #expect(loop.end(of: process) != nil)
        #expect(loop.wait { status != nil })
        #expect(try !process.signal(SIGKILL))
        #expect(throws: SystemError.self) { try loop.adoptProcess(pid: process.pid, startTime: process.startTime) }
    }

    @Test func `a process that is not our child ends as unknown`() throws {
        let loop = Loop()
        let pipe = try loop.openPipe()
        let recorder = Recorder()
        let stream = try loop.openPipeStream(pipe.read)
        stream.startEvents(recorder)
        // The intermediate child ends, and its own child is reparented.
        let middle = try loop.shell("sleep 600 >/dev/null & echo $!") {
            $0.descriptors = [(child: 1, ours: pipe.write)]
        }
        pipe.write.close()
        #expect(loop.end(of: middle) == .exited(0))
        #expect(loop.wait { recorder.reason != nil })
        let pid = try #require(Int32(recorder.text.dropLast()))
        let process = try loop.adoptProcess(pid: pid, startTime: nil)
        try process.signal(SIGKILL)
        #expect(loop.end(of: process) == .unknown)
    }

    @Test func `starting many programs leaves no descriptor behind`() throws {
        let loop = Loop()
        #expect(loop.end(of: try loop.shell("true")) == .exited(0))
        let before = openDescriptors("pidfd")
        for _ in 0..<40 {
            #expect(loop.end(of: try loop.shell("true")) == .exited(0))
            #expect(throws: SystemError.self) {
                try loop.spawn(SpawnRequest(program: "/nowhere", arguments: ["x"], environment: []))
            }
        }
        // Other tests of this process have descriptors too; a leak in each round would exceed that noise.
        #expect(openDescriptors("pidfd") < before + 30)
    }

    @Test func `a signal reaches its handler until that is cancelled`() throws {
        let loop = Loop()
        var count = 0
        let listening = try loop.onSignal(SIGUSR2) { count += 1 }
        kill(getpid(), SIGUSR2)
        #expect(loop.wait { count == 1 })
        // A second handler keeps the signal's default action off.
        var other = 0
        let second = try loop.onSignal(SIGUSR2) { other += 1 }
        listening.cancel()
        kill(getpid(), SIGUSR2)
        #expect(loop.wait { other == 1 } && count == 1)
        second.cancel()
        #expect(throws: SystemError.self) { try loop.onSignal(SIGKILL) {} }
    }
}
