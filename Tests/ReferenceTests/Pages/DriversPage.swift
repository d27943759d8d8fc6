import DriverContract

@testable import conclave_driver

/// The shipped drivers, from the settings that they declare.
enum DriversPage {
    static func generate() -> ReferencePage {
        var page = ReferencePage(
            "Drivers",
            """
            A driver is a program on the managers that supplies a secret's values. This page lists the drivers that come with
            Conclave, and their settings. You can also [write your own](../Users/Secrets/WriteSource.md).
            """, source: "the drivers' declarations of their settings, in Sources/Programs/conclave-driver")
        page.addParagraph(
            """
            Give a setting as an option, with `--driver-opt NAME=VALUE`, or as a *seed*, which reads it from another secret,
            with `--seed NAME=SECRET`. Any setting can be a seed. Passwords and keys must be seeds, because `secret inspect`
            shows the options. Besides its value, a driver may supply *fields*: `--with FIELD=SECRET` stores a field in a
            further secret, which changes together with the first. In a [stack file](StackFile.md), the keys for these are
            `driver_opts`, `x-seeds` and `x-from`. A setting that switches something on or off is `true` or `false`.
            """)
        for driver in ShippedDriver.all {
            page.addHeading(driver.name)
            page.addParagraph([driver.summary + ".", requirement(of: driver)].paragraph)
            for paragraph in driver.kind.values { page.addParagraph(paragraph.prose) }
            page.addTable(["Setting", "Given as", "Default", "Meaning"], driver.kind.settings.map(row))
        }
        return page
    }

    private static func requirement(of driver: ShippedDriver) -> String {
        guard let client = ClientPackage.ofDrivers[driver.name] else { return "" }
        let programs = client.programs.map(\.code).joined(separator: " or ")
        return "Every manager needs the program \(programs) (Debian's package \(client.name.code))."
    }

    private static func row(_ setting: Setting) -> [String] {
        var meaning = [setting.meaning.prose.sentence, setting.details.prose]
        if case .choice(let words) = setting.form, !words.allSatisfy(["true", "false"].contains) {
            meaning.append("One of \(words.codeList).")
        }
        return [
            setting.name.code, setting.needsSeed ? "seed" : "option", setting.defaultValue?.code ?? "required",
            meaning.paragraph,
        ]
    }
}
