import Bytes
import Model
import Text
import VolumePlugin

extension FuzzTarget {
    /// An engine's calls to the volume plugin: on each line a path, a space and a body.
    static let volumeCalls = FuzzTarget(
        name: "volume-calls", variants: 7,
        seeds: {
            let verbs = ["Create", "Get", "Mount", "Path", "List", "Unmount", "Remove", "Mount", "Capabilities"]
            return [#"{"Name":"db","Opts":null}"#, #"{"Name":"a_b.1","ID":"7","Opts":{"grant":"db"}}"#].map { body in
                Bytes(utf8: "/Plugin.Activate\n" + verbs.map { "/VolumeDriver.\($0) \(body)\n" }.joined())
            }
        },
        run: { (input) throws(Broken) in
            func isSafe(_ name: String) -> Bool {
                !name.isEmpty && name.first != "." && name.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f && $0 != 0x2f }
            }
            var (driver, disk) = (VolumeDriver(), [String: String]())
            let bytes = unsafe [UInt8](input)
            for line in bytes.split(separator: 0x0a) {
                let path = String(decoding: line.prefix { $0 != 0x20 }, as: UTF8.self)
                let answer: PluginAnswer
                switch driver.decide(path: path, body: Array(line.drop { $0 != 0x20 })) {
                case .answer(let given), .release(_, let given): answer = given
                case .store(let volume, let grant):
                    try Broken.unless(isSafe(volume) && grant.map(isSafe) != false, "an unsafe name is stored")
                    disk[volume] = grant
                    answer = driver.volumeStored(volume, grant: grant, error: nil)
                case .claim(let folder):
                    try Broken.unless(disk[folder.volume] == folder.grant, "another grant is claimed")
                    answer = driver.folderClaimed(folder, .failure(Failure(.notFound, path)))
                }
                try Broken.unless(path != "/VolumeDriver.Mount" || answer.status == 500, "a refused mount succeeds")
                try Broken.unless((answer.status == 200) == (answer.body["Err"] == nil), "status and text disagree")
                try Broken.unless((try? JSON.read(answer.body.text)) == answer.body, "an answer is not JSON")
            }
            try Broken.unless(driver.grants == disk, "memory and disk have other volumes")
        })
}
