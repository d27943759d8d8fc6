import Model
import Text
import Wire

extension MountType {
    package var dockerWord: String {
        switch self {
        case .bind: "bind"
        case .tmpfs: "tmpfs"
        default: "volume"
        }
    }
}

// MARK: - For an engine

extension Mount {
    /// The mount in a container's `HostConfig`: defaults are filled in, and members that don't apply are left out.
    package var engineJSON: JSON {
        var made: JSONObject = ["Target": JSON(target), "ReadOnly": JSON(readOnly)]
        switch type {
        case .tmpfs:
            made["Type"] = "tmpfs"
            made["TmpfsOptions"] = [
                "SizeBytes": JSON(sizeBytes), "Mode": JSON(mode == 0 ? 0o1777 : mode),
            ]
        case .volume:
            made["Type"] = "volume"
            made["Source"] = JSON(source)
            var options: JSONObject = ["NoCopy": JSON(noCopy), "Labels": volumeLabels.dockerJSON]
            if hasDriver {
                options["DriverConfig"] = ["Name": JSON(effectiveDriver), "Options": volumeOptions.dockerJSON]
            }
            made["VolumeOptions"] = .object(options)
        default:
            made["Type"] = "bind"
            made["Source"] = JSON(source)
            if !propagation.isEmpty { made["BindOptions"] = ["Propagation": JSON(propagation)] }
        }
        return .object(made)
    }

    /// The body of `volumes/create` for this mount's volume.
    package var engineVolumeJSON: JSON {
        [
            "Name": JSON(source), "Driver": JSON(effectiveDriver), "DriverOpts": volumeOptions.dockerJSON,
            "Labels": volumeLabels.dockerJSON,
        ]
    }

    /// Whether a volume's driver is named, or has options.
    package var hasDriver: Bool { !volumeDriver.isEmpty || !volumeOptions.pairs.isEmpty }

    private var effectiveDriver: String { volumeDriver.isEmpty ? "local" : volumeDriver }
}
