// A lane for each node on one time axis, and the logs below them. Both show one moment, which a click chooses.
(function () {
  const host = document.getElementById("story"), story = data?.story;
  if (!host || !story) return;
  // The heights of the rows, in pixels.
  const AXIS = 22, FAULT = 19, ROLE = 18, CALL = 22, STRIP = 11;
  // The most rows of faults, the most calls that have their words beside them, and the lines of one page of the log.
  const FAULT_ROWS = 5, WORDY = 12, PAGE = 150;
  const MARKS = { start: "starts", end: "exits", point: "reaches", lost: "loses" };

  // --- the data -------------------------------------------------------------------------------------------------
  const names = story.nodes.map((node) => node.name);
  const nodesIn = (text) => names.filter((name) => text.split(/[^\w]+/).includes(name));
  const calls = story.calls.map((call) => ({ ...call, nodes: nodesIn(call.who) }));
  const faults = data.bands.map((band) => ({ ...band, label: unquoted(band.label), until: band.to ?? Infinity, nodes: nodesIn(band.label.split("`")[0]) }));
  const lines = story.lines.map(([at, node, kind, weight, text, whole]) => ({
    at, node, weight, whole, isLine: true, text: MARKS[kind] ? `${MARKS[kind]}: ${text}`.replace(/: $/, "") : text,
  }));
  // A call has a row where it was sent and a row where it ended, so you see what the nodes did in between.
  function rowsOfCall(call) {
    const what = unquoted(call.what.split("\n")[0]);
    const row = (at, text) => ({ at, call, weight: call.wrong ? "proof wrong" : "proof", node: call.nodes.join(" "), text });
    if (!call.ending) return [row(call.from, `${call.letter}: ${what}`)];
    return [{ ...row(call.from, `${call.letter} sent: ${what.split(" -> ")[0]}`), weight: "proof sent" }, row(call.to, `${call.letter} ${call.ending}: ${what}`)];
  }
  // The log also has the faults and the proof, each at its time.
  const rows = [
    ...faults.map((fault) => ({ at: fault.from, weight: "fault", text: fault.label })),
    ...faults.filter((fault) => fault.to > fault.from).map((fault) => ({ at: fault.to, weight: "fault", text: "end of " + fault.label })),
    ...lines,
    ...calls.flatMap(rowsOfCall),
  ].sort((a, b) => a.at - b.at);
  const end = Math.max(1e6, story.end, rows.at(-1)?.at ?? 0);
  const seconds = (ns) => (ns / 1e9).toFixed(story.decimals);
  let from = 0, to = end, moment = null, chosen = null, listed = rows, wanted = "";
  const hiddenNodes = new Set();

  // --- the parts of the page ------------------------------------------------------------------------------------
  const tools = el("div", { class: "tools", role: "toolbar", "aria-label": "Lanes" }, host);
  el("span", { class: "window grow" }, tools, "Click a call or any moment. Drag to move.");
  if (calls.length) button(tools, "the proof", "All calls of the proof", showProof);
  button(tools, "−", "Wider (-)", () => zoom(2));
  button(tools, "+", "Closer (+)", () => zoom(1 / 2));
  button(tools, "whole run", "From the start to the end (0)", () => show(0, end));
  const frame = el("div", { class: "story", tabindex: "0", role: "application",
    "aria-label": "A lane for each node. Arrow keys move, plus and minus zoom. The log below has the same in words." }, host);
  const chart = svg("svg", {}, frame);
  const legend = el("p", { class: "legend" }, host);
  const hasRole = (role) => story.nodes.some((node) => node.spans.some((span) => span[2] === role));
  const keys = ["leader", "candidate", "follower", "down"].filter(hasRole).map((role) => ["role-" + role, role]);
  if (faults.length) keys.push(["fill-band", "fault"]);
  if (story.traffic.links.length) keys.push(["passed", "frames that arrived"], ["dropped", "dropped frames"]);
  for (const [kind, words] of keys) {
    const entry = el("span", {}, legend);
    el("span", { class: "key " + kind }, entry);
    entry.append(words);
  }
  const state = el("p", { class: "moment", "aria-live": "polite" }, host);
  const filters = el("div", { class: "tools", role: "toolbar", "aria-label": "Logs" }, host);
  const search = el("input", { type: "search", placeholder: "search the logs", "aria-label": "Search the logs" }, filters);
  for (const name of names) {
    const toggle = button(filters, name, "Show or hide the lines of " + name, () => {
      if (!hiddenNodes.delete(name)) hiddenNodes.add(name);
      toggle.setAttribute("aria-pressed", !hiddenNodes.has(name));
      filter();
    });
    toggle.setAttribute("aria-pressed", true);
  }
  const label = el("label", { title: "Hide the lines that the store also prints without a fault" }, filters);
  const unusualOnly = el("input", { type: "checkbox" }, label);
  label.append(" only unusual lines");
  const count = el("span", { class: "window count", "aria-live": "polite" }, filters);
  const log = el("div", { class: "log", tabindex: "0", role: "region", "aria-label": "The logs of all nodes" }, host);

  // --- the window and the moment --------------------------------------------------------------------------------
  const schedule = onceAFrame(draw);
  function show(a, b) {
    const wide = Math.min(Math.max(b - a, 1e6), end * 1.04);
    from = Math.max(-end * 0.01, Math.min((a + b - wide) / 2, end * 1.03 - wide));
    to = from + wide;
    schedule();
  }
  function zoom(factor) {
    const at = moment !== null && moment >= from && moment <= to ? moment : (from + to) / 2;
    show(at - (at - from) * factor, at + (to - at) * factor);
  }
  // The proof, and the last fault that began before it.
  function showProof() {
    const times = calls.flatMap((call) => [call.from, call.to ?? call.from]), first = Math.min(...times), last = Math.max(...times);
    const begin = faults.findLast((fault) => fault.from <= first)?.from ?? first, margin = Math.max((last - begin) * 0.15, end / 100);
    show(begin - margin, last + margin * 1.5);
  }
  const roleWords = ([, , role, term]) => role + (term === null ? "" : ", term " + term);
  function setMoment(at, call) {
    moment = at; chosen = call;
    if (at < from || at > to) show(at - (to - from) / 2, at + (to - from) / 2);
    const roles = story.nodes.map(({ name, spans }) => {
      const span = spans.findLast(([a, b]) => a <= at && at <= b);
      return `${name}: ${span ? roleWords(span) : "role not known"}`;
    });
    const active = faults.filter((fault) => fault.from <= at && at <= fault.until).map((fault) => fault.label);
    clear(state);
    el("b", {}, state, `At ${seconds(at)} s` + (call ? ` (${call.letter})` : ""));
    state.append(` · ${roles.join(" · ")} · ${active.length ? "active: " + active.join("; ") : "no active fault"}`);
    schedule();
  }
  function choose(at, call) {
    setMoment(at, call);
    listAround();
  }

  // --- the lanes ------------------------------------------------------------------------------------------------
  const gutter = () => (width < 600 ? 46 : 64);
  let width = 0;
  const x = (at) => gutter() + (at - from) / (to - from) * (width - gutter());
  const timeAt = (event) => from + (event.clientX - chart.getBoundingClientRect().left - gutter()) / (width - gutter()) * (to - from);
  const isSeen = (a, b) => a <= to && b >= from;
  // The left end and the width of a stretch of time, as far as it is in view.
  function extent(a, b, least) {
    const left = Math.min(x(Math.max(a, from)), width - least);
    return [left, Math.max(least, x(Math.min(b, to)) - left)];
  }
  // The first row that is free from `left` on.
  function takeRow(taken, left, right) {
    let row = taken.findIndex((until) => until <= left);
    if (row < 0) row = taken.length;
    taken[row] = right + 6;
    return row;
  }
  function draw() {
    width = Math.max(240, frame.clientWidth);
    clear(chart);
    const back = svg("g", {}, chart);
    let y = drawFaults(AXIS);
    const homeless = calls.filter((call) => !call.nodes.length);
    if (homeless.length) {
      rowName("clients", y + 18);
      y = drawCalls(homeless, y + 4);
    }
    for (const node of story.nodes) {
      const top = y;
      svg("line", { class: "rule", x1: 0, x2: width, y1: y, y2: y }, back);
      svg("text", { class: "name", x: 6, y: y + 19 }, chart, node.name);
      y = drawRoles(node, y + 5);
      y = drawCalls(calls.filter((call) => call.nodes.includes(node.name)), y);
      y = drawNotches(node.name, y);
      for (const link of story.traffic.links) if (link.to === node.name) y = drawTraffic(link, y);
      y += 4;
      shade(node.name, top, y, back);
    }
    drawAxis(y, back);
    if (moment !== null && isSeen(moment, moment)) svg("line", { class: "cursor", x1: x(moment), x2: x(moment), y1: AXIS - 4, y2: y }, back);
    chart.setAttribute("height", y);
  }
  const rowName = (text, y) => svg("text", { class: "lane", x: gutter() - 5, y, "text-anchor": "end" }, chart, text);
  function drawAxis(height, back) {
    const times = roundTimes(from, to, (width - gutter()) / 90, 0);
    for (const at of times) {
      svg("line", { class: "rule", x1: x(at), x2: x(at), y1: AXIS - 4, y2: height }, back);
      if (x(at) < width - 22) svg("text", { class: "tick", x: x(at), y: 14, "text-anchor": "middle" }, back, trim(at / 1e9, 6) + " s");
    }
  }
  // Each fault is a line with its name above it. Those that find no free row share the last one, without names.
  function drawFaults(top) {
    const taken = [];
    let isCrowded = false;
    for (const fault of faults.filter((one) => isSeen(one.from, one.until))) {
      const [left, wide] = extent(fault.from, fault.until, 4), text = fitted(fault.label, width - gutter());
      const textLeft = Math.max(gutter(), Math.min(left, width - text.length * CHARACTER));
      const hasRoom = taken.length < FAULT_ROWS || taken.some((until) => until <= textLeft);
      const y = top + FAULT * (hasRoom ? takeRow(taken, textLeft, Math.max(left + wide, textLeft + text.length * CHARACTER)) : FAULT_ROWS);
      const group = svg("g", { class: "fault" }, chart);
      svg("rect", { x: left, y: hasRoom ? y + 13 : y, width: wide, height: 4, rx: 1 }, group);
      if (hasRoom) svg("text", { class: "bandname", x: textLeft, y: y + 10 }, group, text);
      withTip(group, () => `${fault.label}\n${seconds(fault.from)} s to ${fault.to === null ? "the end" : seconds(fault.to) + " s"}\n${unquoted(fault.detail)}`);
      isCrowded ||= !hasRoom;
    }
    if (taken.length) rowName("faults", top + 11);
    return top + FAULT * taken.length + (isCrowded ? 8 : 2);
  }
  // A fault shades the lanes of the nodes that it names, or all lanes if it names none.
  function shade(name, top, bottom, back) {
    for (const fault of faults.filter((one) => isSeen(one.from, one.until) && (!one.nodes.length || one.nodes.includes(name)))) {
      const [left, wide] = extent(fault.from, fault.until, 1);
      if (wide > 1) svg("rect", { class: "band", x: left, y: top, width: wide, height: bottom - top }, back);
      else svg("line", { class: "injection", x1: left, x2: left, y1: top, y2: bottom }, back);
    }
  }
  function drawRoles(node, y) {
    for (const span of node.spans.filter(([a, b]) => isSeen(a, b))) {
      const [a, b, role, term] = span, [left, wide] = extent(a, b, 1), group = svg("g", { class: "role" }, chart);
      svg("rect", { class: "role-" + role, x: left, y, width: Math.max(1, wide - 1), height: ROLE, rx: 2 }, group);
      const text = [roleWords(span), term === null ? role : "term " + term, String(term ?? "")].find((one) => one.length * CHARACTER <= wide - 6);
      if (text) svg("text", { x: left + 4, y: y + 13 }, group, text);
      withTip(group, () => `${node.name}: ${roleWords(span)}\n${seconds(a)} s to ${seconds(b)} s`);
    }
    return y + ROLE + 3;
  }
  function drawCalls(own, top) {
    const taken = [];
    for (const call of own.filter((one) => isSeen(one.from, one.to ?? Infinity))) {
      const [left, wide] = extent(call.from, call.to ?? Infinity, 10 + 7 * call.letter.length);
      // The words stand behind the bar, or before it if there is more room.
      const what = calls.length <= WORDY ? unquoted(call.what).split("\n")[0] : "", behind = width - left - wide - 8, before = left - gutter() - 6;
      const isBehind = what.length * CHARACTER <= behind || behind >= before, text = fitted(what, isBehind ? behind : before), length = text.length * CHARACTER + 4;
      const y = top + CALL * takeRow(taken, isBehind ? left : left - length, left + wide + (isBehind ? length : 0));
      const group = svg("g", { class: call.wrong ? "call wrong" : "call" }, chart);
      svg("rect", { class: call.to === null ? "core open" : "core", x: left, y, width: wide, height: 18, rx: 3 }, group);
      svg("text", { class: "letter", x: left + wide / 2, y: y + 13, "text-anchor": "middle" }, group, call.letter);
      svg("text", { class: "words", x: isBehind ? left + wide + 4 : left - 4, y: y + 13, "text-anchor": isBehind ? "start" : "end" }, group, text);
      withTip(group, () => `${call.letter}: ${unquoted(call.what)}\n${call.who}`);
      group.addEventListener("click", (event) => { event.stopPropagation(); choose(call.from, call); });
    }
    return top + CALL * taken.length;
  }
  // A notch for each pixel at which the log has a line that passes the filters.
  function drawNotches(name, y) {
    if (!lines.length) return y;
    const kinds = { "": new Set(), mark: new Set(), heavy: new Set(), match: new Set() };
    const left = gutter(), scale = (width - left) / (to - from);
    for (const row of listed) {
      if (!row.isLine || row.node !== name || !isSeen(row.at, row.at)) continue;
      const kind = wanted ? "match" : { warning: "heavy", alarm: "heavy", mark: "mark" }[row.weight] ?? "";
      kinds[kind].add(Math.round(left + (row.at - from) * scale));
    }
    for (const kind in kinds) svg("path", { class: "notch " + kind, d: [...kinds[kind]].map((at) => `M${at} ${y + 1}v8`).join("") }, chart);
    rowName("log", y + 9);
    return y + STRIP + 1;
  }
  // What a node has received from another one. The darker, the more frames a second.
  function drawTraffic(link, y) {
    const times = story.traffic.times, begin = (at) => times[at - 1] ?? 0, group = svg("g", { class: "traffic" }, chart), paths = {};
    times.forEach((until, at) => {
      if (!isSeen(begin(at), until)) return;
      const [left, wide] = extent(begin(at), until, 0.5), passed = link.passed[at], dropped = link.dropped[at];
      const level = Math.min(4, Math.max(1, Math.ceil(Math.log10(passed * 1e9 / Math.max(1, until - begin(at))))));
      const add = (kind, top, height) => { paths[kind] = (paths[kind] ?? "") + `M${left} ${top}h${wide}v${height}h${-wide}z`; };
      if (passed) add("passed " + level / 5, y + 2, dropped ? 3 : 7);
      if (dropped) add("dropped 1", passed ? y + 5 : y + 2, passed ? 4 : 7);
    });
    for (const kind in paths) svg("path", { class: kind.split(" ")[0], opacity: kind.split(" ")[1], d: paths[kind] }, group);
    rowName((gutter() > 50 ? "from " : "← ") + (link.from ?? "all"), y + 9);
    withTip(group, (event) => {
      const time = timeAt(event), at = Math.max(0, times.findIndex((until) => until >= time));
      return `${link.from ?? "all"} to ${link.to}, ${seconds(begin(at))} s to ${seconds(times[at])} s\n${link.passed[at]} frames arrived, ${link.dropped[at]} were dropped`;
    });
    return y + STRIP;
  }

  // --- the logs -------------------------------------------------------------------------------------------------
  const hasWanted = (text) => text.toLowerCase().includes(wanted);
  function filter() {
    wanted = search.value.trim().toLowerCase();
    const passes = (row) => !hiddenNodes.has(row.node) && !(unusualOnly.checked && row.weight === "usual")
      && (!wanted || hasWanted(row.text) || hasWanted(row.whole));
    // The proof stays during a search, so you see which lines came before it.
    listed = rows.filter((row) => (row.isLine ? passes(row) : row.call || !wanted || hasWanted(row.text)));
    const shown = listed.filter((row) => row.isLine).length;
    count.textContent = (shown < lines.length ? shown + " of " : "") + lines.length + (lines.length === 1 ? " line" : " lines");
    listAround();
    schedule();
  }
  function listAround() {
    let here = listed.findIndex((row) => (!chosen || row.call === chosen) && row.at >= (moment ?? 0));
    if (here < 0) here = listed.length - 1;
    list(here, moment !== null);
  }
  // Only a page of lines before and after a row is in the document.
  function list(middle, isMoment) {
    const first = Math.max(0, middle - PAGE), last = Math.min(listed.length, middle + PAGE);
    clear(log);
    if (first > 0) button(log, "earlier lines", "", () => list(first, false));
    const nodes = listed.slice(first, last).map(putRow);
    if (last < listed.length) button(log, "later lines", "", () => list(last, false));
    const node = nodes[middle - first];
    node?.classList.toggle("here", isMoment);
    if (node) log.scrollTop = node.offsetTop - log.clientHeight * 0.7;
  }
  function putRow(row) {
    const node = el("div", { class: row.weight }, log);
    el("time", {}, node, seconds(row.at));
    el("span", { class: "who" }, node, row.node ?? "");
    const text = el("span", { class: "text" }, node);
    // A click switches between the message and the whole line, as the node has printed it.
    let isWhole = !hasWanted(row.text);
    const fill = () => { clear(text); putText(text, (isWhole && row.whole) || row.text); };
    fill();
    node.addEventListener("click", () => {
      if (!getSelection().isCollapsed) return;
      isWhole = !isWhole;
      fill();
      log.querySelector(".here")?.classList.remove("here");
      node.classList.add("here");
      setMoment(row.at, row.call);
    });
    return node;
  }
  function putText(parent, text) {
    const parts = wanted ? text.split(new RegExp(`(${wanted.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")})`, "i")) : [text];
    parts.forEach((part, at) => (at % 2 ? el("mark", {}, parent, part) : parent.append(part)));
  }

  // --- hands ----------------------------------------------------------------------------------------------------
  steer(frame, gutter, () => [from, to], show);
  frame.addEventListener("click", (event) => choose(Math.max(0, from, timeAt(event))));
  frame.addEventListener("keydown", (event) => {
    const move = (share) => () => show(from + (to - from) * share, to + (to - from) * share);
    const action = { ArrowLeft: move(-0.15), ArrowRight: move(0.15), "+": () => zoom(1 / 2), "=": () => zoom(1 / 2), "-": () => zoom(2), 0: () => show(0, end) }[event.key];
    if (action && isPlainKey(event, event.key)) { event.preventDefault(); action(); }
  });
  addEventListener("keydown", (event) => { if (isPlainKey(event, "/")) { event.preventDefault(); search.focus(); } });
  search.addEventListener("input", filter);
  unusualOnly.addEventListener("change", filter);
  new ResizeObserver(schedule).observe(host);
  addEventListener("moment", ({ detail: { at, who } }) => {
    choose(at, calls.find((call) => call.from === at && call.who === who));
    host.parentElement.scrollIntoView({ block: "start" });
  });
  document.querySelectorAll("[data-at]").forEach((node) => {
    const go = () => goTo(Number(node.dataset.at), node.dataset.who);
    node.classList.add("leads");
    node.addEventListener("click", () => { if (getSelection().isCollapsed) go(); });
    if (node.tagName !== "TR") return;
    node.tabIndex = 0;
    node.title = "Show this moment at the nodes";
    node.addEventListener("keydown", (event) => { if (event.key === "Enter") go(); });
  });

  const opening = calls[story.lost] ?? calls.find((call) => call.wrong);
  if (opening) {
    showProof();
    setMoment(opening.ending ? opening.to : opening.from, opening);
  }
  filter();
  draw();
})();
