// Adapts the theme's search. render.py writes `searchIndex` and `searchProgram` into search-data.js, because a page that is
// read from a file may load a script, but may neither fetch a file nor start a worker from one.
var __search = {
  index: Promise.resolve(searchIndex),
  transform: (query) => query.split(/\s+/).flatMap(searchTerms).join(" "),
};

// Punctuation is escaped, or the search library would read `--force` as operators. All parts of a path must match.
function searchTerms(word) {
  const parts = word.split(new RegExp(searchIndex.config.separator))
    .map((part) => part.replace(/^\W+|\W+$/g, "").replace(/\W/g, "\\$&"))
    .filter((part) => part);
  return parts.length > 1 ? parts.map((part) => "+" + part) : parts;
}

Worker = class extends Worker {
  constructor() {
    super(URL.createObjectURL(new Blob([searchProgram], { type: "text/javascript" })));
  }
};
