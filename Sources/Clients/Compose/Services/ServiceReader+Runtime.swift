import Model
import Wire

// MARK: - Settings of the kernel and the engine

extension ServiceReader {
    mutating func readRuntimeOptions(_ program: inout ProgramSpec) {
        for (name, value) in section.pairs("sysctls") { program.sysctls[name] = value ?? "" }
        program.devices = section.items("devices").enumerated().compactMap { index, item in
            device(item, section.name("devices[\(index)]"))
        }
        readSecurityOptions(&program)
        for option in PlainOption.all where option.stackList == nil {
            let key = option.stackKey
            switch option.field {
            case .text(let path): program[keyPath: path] = section.text(key) ?? ""
            case .onOff(let path): program[keyPath: path] = section.boolean(key) ?? false
            case .optionalOnOff(let path): program[keyPath: path] = section.boolean(key)
            case .size(let path): program[keyPath: path] = section.bytes(key) ?? 0
            case .number(let path, let range): program[keyPath: path] = section.number(key, in: range) ?? 0
            }
        }
    }

    mutating func readLogging() -> LogDriver? {
        guard var inner = section.section("logging") else { return nil }
        var logging = LogDriver()
        logging.name = inner.text("driver") ?? ""
        for (option, value) in inner.pairs("options") { logging.options[option] = value ?? "" }
        inner.reportUnknownKeys()
        return logging == LogDriver() ? nil : logging
    }

    /// `SOURCE[:TARGET][:PERMISSIONS]`, or a mapping with these keys.
    private func device(_ item: YAMLNode, _ path: String) -> Device? {
        var device = Device()
        if case .mapping(let mapping) = item.content {
            var inner = Section(mapping, path: path, mark: item.mark, report: report)
            device.source = inner.text("source") ?? ""
            device.target = inner.text("target") ?? ""
            device.permissions = inner.text("permissions") ?? ""
            inner.reportUnknownKeys()
        } else {
            guard let text = Section.text(item, path, report) else { return nil }
            device = Device(text: text)
        }
        guard device.source.hasPrefix("/") else {
            report.warning(item.mark, "\(path) is ignored, as in Swarm: only a path such as /dev/fuse is passed on")
            return nil
        }
        guard device.target.isEmpty || device.target.hasPrefix("/"), device.permissions.allSatisfy("rwm".contains)
        else {
            report.error(item.mark, "\(path) must be SOURCE:TARGET:PERMISSIONS, such as /dev/sdb:/dev/xvda:rw")
            return nil
        }
        return device
    }
}
