import Containers
import Glibc
import HTTP
import Meanings
import Model
import Platform
import Testing
import Text
import Wire

@testable import ContainerRunning

extension EngineTests {
    private static func volume(_ name: String, in folder: String) -> Mount {
        var mount = Mount { ($0.type, $0.source, $0.target) = (.volume, name, "/volume") }
        for (key, value) in [("type", "none"), ("o", "bind"), ("device", folder)] { mount.volumeOptions[key] = value }
        return mount
    }

    @Test(arguments: RealEngines.kinds)
    func `a proof checks the folder that a volume really has, and creates nothing`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let (present, missing) = (node.scratch.folder("present"), "\(node.scratch.path)/missing")
        var launch = node.newTask()
        let name = "proof-\(launch.task)"
        func refusal(of folder: String) -> String? {
            launch.spec.program = ProgramSpec { $0.mounts = [Self.volume(name, in: folder)] }
            return node.proveMounts(of: launch)
        }
        #expect(refusal(of: present) == nil)
        #expect(refusal(of: missing) == "the device of volume \(name) does not exist: \(missing)")
        #expect(!exists(missing) && complaint { try node.ask(EngineRequest.inspectVolume(name).http) } != "")
        try node.ask(EngineRequest.createVolume(Self.volume(name, in: present)).http)
        defer { _ = try? node.ask(EngineRequest.removeVolume(name).http) }
        #expect(refusal(of: missing) == nil)
        try #require(unsafe rmdir(present) == 0)
        #expect(refusal(of: node.scratch.path)?.hasSuffix(present) == true)
    }

    @Test(arguments: RealEngines.kinds)
    func `a program that never began is told from one that failed, and has left its data alone`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let data = node.scratch.folder("data", mode: 0o755)
        // The header of a program for another processor, which is all that the kernel reads.
        node.scratch.write(
            "data/foreign", "\u{7f}ELF\u{2}\u{1}\u{1}" + String(repeating: "\0", count: 121), mode: 0o755)
        node.scratch.write("data/orphan", "#!/nowhere\n", mode: 0o755)
        node.scratch.write("data/rows", "1\n", mode: 0o644)
        var launches: [(name: String, launch: TaskLaunch, begins: Bool)] = []
        func add(_ name: String, begins: Bool = false, _ edit: (inout ProgramSpec) -> Void) throws {
            var launch = try node.launch("echo 2 >>/data/rows", allowsPrograms: true)
            var program = try #require(launch.spec.program)
            program.mounts = [Mount { ($0.type, $0.source, $0.target) = (.bind, data, "/data") }]
            edit(&program)
            launch.spec.program = program
            try node.give("x", to: launch, path: "\(FileTarget.variablesFolder)/KEY")
            launches.append((name, launch, begins))
        }
        let variable = SecretReference { $0.target = FileTarget(variable: "KEY") }
        let share = Self.volume("share-\(node.newTask().task)", in: "\(data)/missing")
        try add("an unknown user") { $0.user = "nonesuch" }
        try add("a missing device") { $0.devices = [Device { $0.source = "/dev/nonesuch" }] }
        try add("a volume that can't be mounted") { $0.mounts.append(share) }
        try add("no execute permission") { $0.command = ["/data/rows"] }
        try add("another processor") { $0.command = ["/data/foreign"] }
        try add("a missing interpreter") { $0.command = ["/data/orphan"] }
        for (name, command) in [("missing", ["nonesuch"]), ("exiting", ["sh", "-c", "exec nonesuch"])] {
            try add("\(name), below an init", begins: name == "exiting") {
                $0.command = command
                $0.usesInit = true
            }
            try add("\(name), with a variable", begins: name == "exiting") {
                $0.command = command
                $0.secrets.append(variable)
            }
        }
        // catatonit writes its line in three pieces. The pauses make the engine log each apart, as it does now and then.
        let pieces = "printf 'ERROR (catatonit:6): '; sleep 0.1; printf 'failed to exec pid1: x'; sleep 0.1; echo"
        for (name, earlier) in [("alone", ""), ("after other output", "seq 100; ")] {
            try add("an init's line in pieces, \(name)", begins: !earlier.isEmpty) {
                $0.command = ["sh", "-c", "\(earlier)\(pieces); exit 1"]
                $0.usesInit = true
            }
        }
        try add("its own 126", begins: true) { $0.command = ["sh", "-c", "/data/rows"] }
        try add("a crash", begins: true) { $0.command = ["sh", "-c", "exit 1"] }

        for (name, launch, begins) in launches {
            var end = TaskEvent.failed(reason: "it was rejected")
            if (try? node.start(launch)) != nil { end = node.end(launch) }
            let hasBegun = if case .ended(_, let fault) = end { fault.reason != .execFailed } else { false }
            let refusal = if case .failed(let fault) = end { fault.revealed } else { "" }
            // These must get as far as the init or the starter, whose failure the engine takes for the program's.
            if name.hasPrefix("missing,") { #expect(refusal.isEmpty) }
            #expect(hasBegun == begins, "\(name): \(end), \(refusal), \(node.logs(launch).lines)")
            #expect(node.finish(launch) == [])
        }
        _ = try? node.ask(EngineRequest.removeVolume(share.source).http)
        #expect(
            try node.host.files.list(data).sorted() == ["foreign", "orphan", "rows"] && text("\(data)/rows") == "1\n")
    }
}
