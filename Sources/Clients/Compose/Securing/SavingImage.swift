import Model

/// An image that copies its login into a file when it is installed, and never reads those variables again.
struct SavingImage {
    /// The variables that take precedence over the saved login.
    struct Overrides {
        let user: String
        let password: String
    }

    private static let names: Set<Substring> = [
        "drupal", "joomla", "matomo", "mediawiki", "nextcloud", "prestashop", "redaxo",
    ]

    let repository: String
    /// `nil`: no variable does that.
    let overrides: Overrides?

    init?(_ spec: ServiceSpec) {
        repository = ImageName(spec.task?.container?.image ?? "").repository
        guard Self.names.contains(repository.split(separator: "/").last ?? "") else { return nil }
        // Other publishers' images of Nextcloud may keep the variables from PHP.
        let isNextcloud = repository.trimmingPrefix("docker.io/").trimmingPrefix("library/") == "nextcloud"
        overrides = isNextcloud ? Overrides(user: "NC_dbuser", password: "NC_dbpassword") : nil
    }
}
