import Model
import Text

extension PlainOption {
    /// The option's value; `false` for a switch that is absent.
    package func dockerJSON(in program: ProgramSpec) -> JSON {
        switch field {
        case .text(let path): .string(program[keyPath: path])
        case .onOff(let path): .bool(program[keyPath: path])
        case .optionalOnOff(let path): .bool(program[keyPath: path] == true)
        case .size(let path): JSON(program[keyPath: path])
        case .number(let path, _): JSON(program[keyPath: path])
        }
    }
}

extension JSONObject {
    /// Adds the plain options to a container's `Config` or `HostConfig`.
    ///
    /// - Parameter showsUnset: whether those are added too that an engine's `inspect` shows as empty.
    package mutating func addOptions(of program: ProgramSpec, as name: (PlainOption) -> String?, showsUnset: Bool) {
        for option in PlainOption.all {
            guard let name = name(option) else { continue }
            let isAlways = if case .onOff = option.field { true } else { showsUnset && option.shownDefault.isEmpty }
            if isAlways || option.isSet(in: program) { self[name] = option.dockerJSON(in: program) }
        }
    }
}

extension SpecMembers {
    /// Takes plain options from the front of `options`, and adds them.
    ///
    /// - Parameter last: Docker's name for the last one to take; `nil`: all are taken.
    mutating func add(_ options: inout ArraySlice<PlainOption>, of program: ProgramSpec, through last: String?) {
        while let option = options.popFirst() {
            if option.apiMinor != nil || dialect == .inspect { add(option, of: program) }
            if option.dockerName == last { return }
        }
    }

    private mutating func add(_ option: PlainOption, of program: ProgramSpec) {
        guard !option.isSet(in: program) else {
            return add(option.dockerName, option.dockerJSON(in: program), whenEmpty: .shown)
        }
        guard dialect == .inspect else { return }
        if case .text = option.field { add(option.dockerName, option.shownDefault) }
        if case .onOff = option.field { add(option.dockerName, false) }
    }
}
