// Lays out overview.json, and fetches it again every second. Text from the cluster only ever becomes text nodes.
"use strict";

const main = document.querySelector("main");
const [node, verdict, login, token] = ["node", "verdict", "login", "token"].map((id) => document.getElementById(id));

function element(tag, className, ...children) {
  const made = Object.assign(document.createElement(tag), { className });
  made.append(...children.filter((child) => child));
  return made;
}

function cell({ text, tone, progress }) {
  if (!progress) return element("td", tone, text);
  const [done, all] = progress;
  const bar = Object.assign(element("progress", ""), { max: all || 1, value: done });
  return element("td", tone, `${text}, ${done}/${all}`, bar);
}

function section({ title, headings, rows, empty, more }) {
  const head = element("thead", "", element("tr", "", ...headings.map((text) => element("th", "", text))));
  const body = element("tbody", "", ...rows.map((row) => element("tr", "", ...row.map(cell))));
  const content = rows.length ? element("table", "card", head, body) : element("p", "card faint", empty);
  return element("section", "", element("h2", "", title), content, more && element("p", "faint", `and ${more} more`));
}

function problem({ tone, text, advice }) {
  return element("div", `card problem ${tone}`, element("div", "", text), advice && element("code", "", advice));
}

function tile({ label, value, note }) {
  return element("div", "card", label, element("b", "", value), element("span", "faint", note));
}

function announce(text, tone) {
  if (verdict.textContent !== text) verdict.textContent = text;
  verdict.className = tone;
  document.title = `${text} · Conclave`;
}

function show(overview) {
  const { problems, moreProblems } = overview;
  const count = problems.length + moreProblems;
  const tone = problems.some((each) => each.tone === "bad") ? "bad" : count ? "warning" : "good";
  announce(count ? `${count} problem${count === 1 ? "" : "s"}` : "All is well", tone);
  node.textContent = [overview.node, overview.standing.replace("-", " "), overview.version].filter(Boolean).join(" · ");
  const parts = [
    element("div", "", ...problems.map(problem), moreProblems && element("p", "faint", `and ${moreProblems} more`)),
    element("div", "tiles", ...overview.summary.map(tile)),
    ...overview.tables.map(section),
  ];
  // A part that has not changed stays, and with it the reader's selection.
  parts.forEach((part, place) => {
    const old = main.children[place];
    if (!old) main.append(part);
    else if (!old.isEqualNode(part)) old.replaceWith(part);
  });
  while (main.children.length > parts.length) main.lastChild.remove();
}

async function refresh() {
  // A fragment is never sent to a server; it is taken out of the address and the history at once.
  if (location.hash.startsWith("#token=")) {
    sessionStorage.token = location.hash.slice("#token=".length);
    history.replaceState(null, "", location.pathname);
  }
  try {
    const headers = sessionStorage.token ? { Authorization: `Bearer ${encodeURI(sessionStorage.token)}` } : {};
    const answer = await fetch("overview.json", { headers, signal: AbortSignal.timeout(20000) });
    login.hidden = answer.status !== 401;
    main.hidden = !login.hidden;
    if (answer.ok) show(await answer.json());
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

(async function keepFresh() {
  if (!document.hidden) await refresh();
  setTimeout(keepFresh, 1000);
})();
