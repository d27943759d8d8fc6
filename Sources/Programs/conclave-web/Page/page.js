// Lays out overview.json, and fetches it again every second. Text from the cluster only ever becomes text nodes.
// The address's fragment holds the arguments of overview.json, so that every view has a link and Back works.
"use strict";

const [main, nav, node, verdict, login, token, bar, filter] =
  ["main", "nav", "#node", "#verdict", "#login", "#token", "#bar", "#filter"].map((name) => document.querySelector(name));
const [dialog, question, replicas, confirmButton, cancelButton, outcome] =
  ["dialog", "#question", "#replicas", "#confirm", "#cancel", "#outcome"].map((name) => document.querySelector(name));
const limits = { problems: 5, rowsAmongTables: 15, rowsAlone: 100, unbrokenCharacters: 18, tablePixels: 960 };
const authorization = () => (sessionStorage.token ? { Authorization: `Bearer ${encodeURI(sessionStorage.token)}` } : {});

const currentView = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const encode = (view) => String(new URLSearchParams(Object.entries(view).filter(([, value]) => value)));
const rowLimit = (view) => (view.table ? limits.rowsAlone : limits.rowsAmongTables);

function element(tag, className, ...children) {
  const made = Object.assign(document.createElement(tag), { className });
  made.append(...children.filter((child) => child));
  return made;
}

// A line breaks only between words, so that no name is torn apart. A word that is wider than its cell ends in dots.
function words(text) {
  const word = (part) => Object.assign(element("span", "word", part), { title: part });
  return text.split(/( +)/).map((part) => (/\S[-./:@]\S/.test(part) || part.length > limits.unbrokenCharacters ? word(part) : part));
}

function linked(text, view) {
  const made = element(view ? "a" : "span", "", ...words(text));
  return view ? Object.assign(made, { href: `#${encode(view)}` }) : made;
}

function cell(tag, { text, tone, progress, link }, label) {
  const made = element(tag, tone, text && linked(progress ? `${text}, ${progress.join("/")}` : text, link));
  if (progress) made.append(Object.assign(element("progress", ""), { max: progress[1] || 1, value: progress[0] }));
  if (label) made.dataset.label = label;
  made.classList.toggle("short", text.length <= limits.unbrokenCharacters);
  return made;
}

function pages({ title, rows, skipped, more }, view) {
  const [end, total] = [skipped + rows.length, skipped + rows.length + more];
  if (!view.table) return element("p", "pages", linked(`Show all ${total}`, { ...view, table: title }));
  return element("p", "pages faint", `${skipped + 1}–${end} of ${total}`,
    skipped && linked("Previous", { ...view, skip: Math.max(0, skipped - rowLimit(view)) }),
    more && linked("Next", { ...view, skip: end }));
}

function section(table, view) {
  const { title, headings, rows, empty, skipped, more } = table;
  const line = (row) => element("tr", "", ...row.map((each, index) => cell("td", each, headings[index])));
  const head = element("thead", "", element("tr", "", ...headings.map((text) => element("th", "", text))));
  const body = element("tbody", "", ...rows.map(line));
  const content = rows.length ? element("table", "card", head, body) : element("p", "card faint", empty);
  return element("section", "", element("h2", "", title), content, skipped + more && pages(table, view));
}

function cause({ tone, text, facts, quotations }) {
  const quotation = ({ title, lines }) =>
    element("div", "", element("small", "", title), lines.length && element("div", "logs", lines.join("\n")));
  return element("div", `card problem cause ${tone}`, element("b", "", ...words(text)),
    ...facts.map((fact) => element("div", "", ...words(fact))), ...quotations.map(quotation));
}

function subject(view, { facts, actions, hasLogs, causes }) {
  const { kind, name } = view;
  const lines = facts.flatMap(({ label, value }) => [element("dt", "faint", label), cell("dd", value)]);
  const title = element("h2", "subject", element("span", "faint", `${kind} `), ...words(name));
  const button = (action) => Object.assign(element("button", "", action.label), { value: JSON.stringify(action) });
  const logs = hasLogs && (view.logs ? linked("Details", { kind, name }) : linked("Logs", { kind, name, logs: "on" }));
  return element("div", "", title, (actions.length || logs) && element("p", "actions", ...actions.map(button), logs),
    !view.logs && element("div", "", ...causes.map(cause)), lines.length && !view.logs && element("dl", "card", ...lines));
}

// The newest line comes last, as in `conclave logs`. The style sheet keeps the box scrolled to it.
function logView(lines, view) {
  if (typeof lines === "string") return element("p", "card faint reason", lines);
  const filter = (view.filter ?? "").toLowerCase();
  const shown = lines.filter(({ task, text }) => `${task} ${text}`.toLowerCase().includes(filter));
  const line = ({ time, task, text }) => element("div", "", element("span", "faint", ...words(`${time} ${task} `)), text);
  return shown.length ? element("div", "card logs tail", element("div", "", ...shown.map(line)))
    : element("p", "card faint", "No output.");
}

function problem({ tone, text, advice, link, code, since, accepted }) {
  const details = [accepted && "accepted", code, since && `since ${since}`].filter(Boolean).join(", ");
  const sentence = element("div", "", ...words(text), link && " ", link && linked("Open", link));
  return element("div", `card problem notice ${tone}`, sentence, details && element("small", "", details),
    advice && element("code", "", ...words(advice)));
}

function tab(table, view) {
  const made = linked(table ?? "Overview", { table, filter: !view.kind && view.filter });
  if (!view.kind && view.table === table) made.setAttribute("aria-current", "page");
  return made;
}

// Replaces only the nodes that differ, so that the reader's selection, focus and click survive a refresh.
function update(parent, children) {
  children.forEach((child, index) => {
    const old = parent.childNodes[index];
    if (!old) parent.append(child);
    else if (child.tagName === "SECTION" ? old.tagName === "SECTION" : old.cloneNode().isEqualNode(child.cloneNode()))
      update(old, [...child.childNodes]);
    else old.replaceWith(child);
  });
  while (parent.childNodes.length > children.length) parent.lastChild.remove();
}

function tile({ label, value, note }) {
  return element("div", "card", label, element("b", "", value), element("span", "faint", note));
}

// The first page: what is wrong, then what runs. Tables without an area are only in their tabs.
function home({ problems, moreProblems, summary, tables }, view) {
  const count = problems.length + moreProblems;
  const area = (name) => tables.filter((table) => table.area === name).map((table) => section(table, view));
  return [
    element("div", "", ...problems.slice(0, limits.problems).map(problem),
      count > limits.problems && linked(`Show all ${count} problems`, { table: "Problems" })),
    element("div", "columns", ...area("lead"),
      element("div", "", ...area("side"), element("div", "tiles", ...summary.map(tile)))),
    ...area("below"),
  ];
}

function announce(text, tone) {
  if (verdict.textContent !== text) verdict.textContent = text;
  verdict.className = tone;
  document.title = `${text} · Conclave`;
}

// Rows become blocks where a table would not fit.
function fitTables() {
  for (const each of main.querySelectorAll("section")) {
    each.classList.remove("cards");
    each.classList.toggle("cards", innerWidth <= limits.tablePixels || each.scrollWidth > each.clientWidth);
  }
}

function show(overview, view, logs) {
  const { problems, moreProblems, acceptedProblems } = overview;
  const count = problems.length + moreProblems;
  const open = count - acceptedProblems;
  const tone = problems.some((each) => each.tone === "bad") ? "bad" : open ? "warning" : "good";
  announce(open ? `${open} problem${open === 1 ? "" : "s"}` : count ? "No open problem" : "All is well", tone);
  const standing = overview.user ? `as ${overview.user}` : overview.standing.replace("-", " ");
  node.textContent = [overview.node, standing, overview.version].filter(Boolean).join(" · ");
  const isHome = !view.kind && !view.table && !view.filter;
  const tables = logs ? [] : overview.tables.filter((table) => !view.filter || table.rows.length);
  const parts = isHome ? home(overview, view) : [
    view.kind && subject(view, overview),
    logs && logView(logs, view),
    ...tables.map((table) => section(table, view)),
    view.filter && !logs && !tables.length && element("p", "faint", "Nothing matches the filter."),
  ];
  update(nav, [undefined, ...overview.sections].map((table) => tab(table, view)));
  update(main, parts.filter(Boolean));
  fitTables();
}

// Returns the lines, or the reason why there are none.
async function fetchLogs({ kind, name }) {
  const answer = await fetch(`logs.json?${encode({ kind, name })}`, { headers: authorization() });
  return answer.ok ? answer.json() : answer.text();
}

async function refresh() {
  // A fragment is never sent to a server; it is taken out of the address and the history at once.
  if (location.hash.startsWith("#token=")) {
    sessionStorage.token = location.hash.slice("#token=".length);
    history.replaceState(null, "", location.pathname);
  }
  const [hash, view] = [location.hash, currentView()];
  try {
    const address = `overview.json?${encode({ ...view, rows: rowLimit(view) })}`;
    const answer = await fetch(address, { headers: authorization(), signal: AbortSignal.timeout(20000) });
    const overview = answer.ok && await answer.json();
    const logs = view.logs && overview.hasLogs && await fetchLogs(view);
    if (hash !== location.hash) return refresh();
    login.hidden = answer.status !== 401;
    main.hidden = bar.hidden = !login.hidden;
    if (overview) show(overview, view, logs);
    else if (login.hidden) announce(await answer.text(), "bad");
    else announce(sessionStorage.token ? "Wrong token" : "Token needed", "warning");
    main.className = answer.ok ? "" : "stale";
  } catch {
    announce("No connection", "bad");
    main.className = "stale";
  }
}

login.addEventListener("submit", (event) => {
  event.preventDefault();
  sessionStorage.token = token.value.trim();
  token.value = "";
});

let asked;

main.addEventListener("click", ({ target }) => {
  if (!target.matches("button")) return;
  asked = JSON.parse(target.value);
  [question.textContent, confirmButton.textContent, dialog.returnValue] = [asked.question, asked.label, ""];
  Object.assign(replicas, { hidden: asked.replicas === null, required: asked.replicas !== null, value: asked.replicas ?? "" });
  dialog.showModal();
  (replicas.hidden ? cancelButton : replicas).focus();
});

dialog.addEventListener("close", async () => {
  if (dialog.returnValue !== "confirm") return;
  const address = `action?${encode({ verb: asked.verb, name: asked.name, revision: asked.revision, replicas: replicas.value })}`;
  const answer = await fetch(address, { method: "POST", headers: authorization() }).catch(() => null);
  const text = answer ? await answer.text() : "The console does not answer, so it is not known whether this was done.";
  Object.assign(outcome, { textContent: text, className: `card problem reason ${answer?.ok ? "good" : "bad"}`, hidden: false });
});

let [timer, isFetching] = [0, false];

// One request at a time, however fast the reader types: `refresh` asks again if the view has changed meanwhile.
async function keepFresh() {
  if (isFetching) return;
  clearTimeout(timer);
  isFetching = true;
  if (!document.hidden) await refresh();
  isFetching = false;
  timer = setTimeout(keepFresh, 1000);
}

function openView() {
  filter.value = currentView().filter ?? "";
  outcome.hidden = true;
  scrollTo(0, 0);
  keepFresh();
}

filter.addEventListener("input", () => {
  history.replaceState(null, "", `#${encode({ ...currentView(), filter: filter.value, skip: 0 })}`);
  keepFresh();
});
addEventListener("hashchange", openView);
addEventListener("resize", fitTables);
openView();
