# The site's settings. render.py adds the folders, the hooks and the navigation.
site_name: Conclave
# A browser that reads files does not open a folder's index.html.
use_directory_urls: false
theme:
  name: material
  # The theme would load its fonts from Google.
  font: false
  icon: { logo: material/key-variant }
  favicon: assets/icon.svg
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: { icon: material/weather-night, name: Switch to dark colours }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: { icon: material/weather-sunny, name: Switch to light colours }
extra: { generator: false }
extra_css: [assets/manual.css]
plugins:
  # A flag or a key with hyphens is one word.
  - search: { separator: '[\s/.,:=()"|]+|--' }
markdown_extensions:
  - sane_lists
  - toc: { permalink: "#" }
  - pymdownx.escapeall
  - pymdownx.highlight
  - pymdownx.superfences
