"""Every deliberate difference from the recordings. The manual lists the same ones.

A row is a reason, and the patterns of the findings that it explains. A pattern that explains nothing fails the replay.
"""

DIFFERENCES = {
    "Later versions of the API are accepted, and none before 1.24.": [
        r"GET /version: status 200, not 400",
        r"GET /secrets: says .*Minimum supported API version is 1\.24,.*",
    ],
}
