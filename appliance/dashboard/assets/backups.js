// The archive: the state of its schedule, the times that can be restored, and its full copies.

import { post } from "./api.js";
import { ask, button, errorNotice, facts, fill, h, refresh, table } from "./dom.js";
import { bytes, dateTime, exact, span } from "./format.js";
import { problemNotice } from "./overview.js";

const titles = { keys: "Keys", tables: "Tables" };

export function backups(root, page) {
  if (!page.report.archive) {
    return fill(root, h("div.card.empty", h("strong", "This node keeps no archive"),
      "With ", h("code", "panda serve --archive DIR"), " it takes backups on a schedule, and can be restored to any second. ",
      h("code", "panda backup DIR"), " takes a single backup; such backups are not listed here."));
  }
  const [problems, about, tiles, lists] = [h("div.stack"), h("span.muted.grow"), h("div.grid"), h("div.stack")];
  let archive = null, listed = null, report;

  function draw() {
    refresh(problems, report.problems?.filter(p => p.id.startsWith("archive_")).map(problemNotice));
    problems.hidden = !problems.firstChild;
    refresh(tiles, report.archive?.map(part => partTile(part, archive)));
  }

  // The node reads every journal for the list, so the page asks for it only when a copy has begun or ended.
  async function load() {
    try {
      archive = await post(null, "backups");
      fill(about, `A full copy every ${span(archive.every_seconds)}, kept for ${span(archive.keep_seconds)}`);
      fill(lists, archiveLists(archive));
      draw();
    } catch (error) {
      fill(lists, errorNotice(error));
    }
  }

  const take = () => ask("Back up now", h("p", "The node adds a full copy to its archive while clients go on writing. Writers of tables may wait a moment."),
    "Back up", () => post(null, "backups", { take: true }));
  fill(root, problems, h("div.toolbar", about, button("Refresh", load), button("Back up now", take, "primary")), tiles, lists);
  page.onReport(now => {
    report = now;
    draw();
    const state = report.archive?.map(part => [part.backup_ms, part.copying]).join();
    if (state !== listed) load();
    listed = state;
  });
}

function partTile(part, archive) {
  const [tone, state] = part.failure ? ["critical", "Failing"] : part.copying ? ["info", "Taking a full copy"] : ["good", "Up to date"];
  const time = ms => ms ? dateTime(ms) : "–";
  return h("section.card.stack", h("div.toolbar", h("h2.grow", titles[part.part]), h("span.pill." + tone, state)),
    facts([["Restores up to", time(part.through_ms)], ["Last full copy", time(part.backup_ms)],
      ["Next full copy", part.copying ? "now" : time(archive && part.backup_ms && part.backup_ms + 1000 * archive.every_seconds)],
      ["Gaps since the start", exact(part.gaps)], ["Disk free", bytes(part.disk_free)]]));
}

function archiveLists({ copies, periods, damage, folder }) {
  const newestFirst = list => (list ?? []).toSorted((a, b) => b.from_ms - a.from_ms);
  const part = { name: "Part", cell: b => titles[b.part] };
  const time = (name, milliseconds, kind = "") => ({ name, kind, cell: b => dateTime(milliseconds(b)) });
  return [damage && h("p.notice.critical", h("strong", "A part of the archive cannot be read."), damage),
    h("h2.section-title", "Times that can be restored"),
    h("div.card.flush", table([part, time("From", b => Math.min(b.from_ms + 999, b.through_ms)), time("To", b => b.through_ms)], newestFirst(periods))),
    h("h2.section-title", "Full copies"),
    h("div.card.flush", table([part, time("Taken", b => b.from_ms), time("Log up to", b => b.through_ms, "optional"),
      { name: "Directory", kind: "long.optional", cell: b => `${b.part}/${b.name}` }, { name: "Size with log", kind: "number", cell: b => bytes(b.bytes ?? 0) }], newestFirst(copies))),
    h("p.muted.wrap", h("code", "panda backup --verify " + folder), " checks every file, and ", h("code", "panda restore"), " restores to a time.")];
}
