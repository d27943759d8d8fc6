import Meanings
import Model

/// Where the new text of each variable goes.
///
/// Through an anchor, one scalar can give several variables their value, and these may need different texts: a database
/// keeps its user's name, while its clients get the rotating one. The scalar then gets one of the texts, and the other
/// variables are overridden in their own services.
struct VariableTexts {
    /// A variable that its service's `environment` must set.
    struct Override {
        let name: String
        let text: String
    }

    /// One variable of one service.
    private struct Variable {
        let service: String
        let name: String
        let origin: VariableOrigin
        /// The new text of its scalar; `nil`: it stays.
        let scalar: String?
        /// Its value as an override would write it.
        let value: String
    }

    /// The new texts of scalars.
    private(set) var scalars: [Mark: String] = [:]
    /// By the keys of the services.
    private(set) var overrides: [String: [Override]] = [:]

    init(_ found: StackCredentials, _ edits: StackEdits) {
        let variables = found.definition.services.flatMap { spec in
            (spec.task?.program?.environment ?? []).compactMap { Self.variable($0, found.key(of: spec), found, edits) }
        }
        let sharers = Dictionary(grouping: variables, by: \.origin.mark)
        let homes = Self.homes(in: found.files)
        for variable in variables {
            if case .stackFile(let mark) = variable.origin {
                let keeper = Self.keeper(among: sharers[mark] ?? [], writtenAt: homes[mark] ?? [], edits)
                scalars[mark] = keeper?.scalar
                if variable.scalar == keeper?.scalar { continue }
            } else if variable.scalar == nil {
                continue
            }
            overrides[variable.service, default: []].append(Override(name: variable.name, text: variable.value))
        }
        for (service, lines) in edits.added {
            overrides[service, default: []] += lines.map { Override(name: $0.variableName, text: $0.variableValue) }
        }
    }

    private static func variable(_ line: String, _ service: String, _ found: StackCredentials, _ edits: StackEdits)
        -> Variable?
    {
        let name = line.variableName
        guard let origin = found.reader.origins[service]?[name] else { return nil }
        let parts = edits.actions[service]?[name] ?? []
        let (written, prefix) = found.writtenText(of: line, at: origin)
        let secured = SecuredValue(line.variableValue, actions: parts)
        let shifted = secured.replacements.map {
            ($0.range.lowerBound + prefix..<$0.range.upperBound + prefix, $0.text)
        }
        let text = written.replacing(shifted) + secured.ending
        // A value that comes from the `.env` file must stay there.
        let isPassedOn = parts.isEmpty && origin.isPassedOn(found.scalars, name)
        let value = isPassedOn ? "${\(name)}" : prefix == 0 ? text : text.variableValue
        return Variable(service: service, name: name, origin: origin, scalar: parts.isEmpty ? nil : text, value: value)
    }

    /// The variable whose text a scalar gets: the one at which it is written, since that one can't be overridden; else
    /// one without a rotating login, since an anchor may have other uses, such as a health check.
    private static func keeper(among sharers: [Variable], writtenAt path: [String], _ edits: StackEdits) -> Variable? {
        let owner = sharers.first { variable in
            let list = ["services", variable.service, "environment"]
            return path == list || path == list + [variable.name]
        }
        return owner ?? sharers.first { edits.rotating[$0.service]?.contains($0.name) != true } ?? sharers.first
    }

    /// The keys that lead to the location where each scalar is written. An anchor comes before its aliases.
    private static func homes(in files: [StackReader.File]) -> [Mark: [String]] {
        var homes: [Mark: [String]] = [:]
        for document in files.flatMap(\.documents) {
            document.forEachScalar { node, path in
                if homes[node.mark] == nil { homes[node.mark] = path }
            }
        }
        return homes
    }
}
