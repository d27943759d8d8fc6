import Bytes
import Meanings
import Model
import Text

extension FlatDocument {
    /// A shorter value, such as `1` or `on`, occurs in any output by chance.
    private static let shortestMaskedBytes = 4

    /// The file that `Helper/variables.h` reads: `NAME=value` and a zero byte for each key that `program` gets.
    ///
    /// - Throws: if Linux can't pass one of the values to a program.
    func variablesFile(for program: ProgramSpec) throws(TextError) -> SecretBox {
        let own = program.ownVariables
        let given = members.filter { FileTarget.isVariableKey($0.name) && !own.contains($0.name) }
        for member in given {
            do { try TemplateFiller.checkVariable(member.name, member.value) } catch {
                throw .invalid("the key \(Self.shownKey(member.name)) does not fit: \(error)")
            }
        }
        return .written { put in
            for member in given {
                for byte in "\(member.name)=".utf8 { put(byte) }
                unsafe member.value.borrow { bytes in
                    for index in 0..<bytes.count { put(unsafe bytes[index]) }
                }
                put(0)
            }
        }
    }

    /// The values to hide in a program's output. The keys stay readable, since programs name the one that they lack.
    var quotableValues: [SecretBox] {
        members.filter { $0.value.count >= Self.shortestMaskedBytes || CredentialSigns.isCredential(name: $0.name) }
            .map(\.value)
    }
}
