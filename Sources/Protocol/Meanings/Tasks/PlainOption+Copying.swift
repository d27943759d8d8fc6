import Model

extension PlainOption {
    package func copy(from source: ProgramSpec, to program: inout ProgramSpec) {
        switch field {
        case .text(let path): program[keyPath: path] = source[keyPath: path]
        case .onOff(let path): program[keyPath: path] = source[keyPath: path]
        case .optionalOnOff(let path): program[keyPath: path] = source[keyPath: path]
        case .size(let path): program[keyPath: path] = source[keyPath: path]
        case .number(let path, _): program[keyPath: path] = source[keyPath: path]
        }
    }
}
