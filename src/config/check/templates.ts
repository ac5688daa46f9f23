/**
 * Checks resource templates and tags (named sets of resources). Every reference must resolve. A
 * resource must be complete and consistent after it is merged with its template.
 */
import { formatSpellingSuggestion } from "../../base/mod.ts";
import { formatMillis } from "../../model/mod.ts";
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";

export const checkResourceTemplates: ConfigValidationRule = (checking) => {
  const { directory } = checking;
  for (const { index, value: { template } } of definedEntriesWithIndex(checking.draft.resource)) {
    const path = ["resource", index];
    if (template && directory.kindOf(template) !== "template") {
      const isOther = directory.kindOf(template);
      if (isOther === null && !directory.knowsAllNames) continue;
      checking.error(
        [...path, "template"],
        `Cannot use template = "${template}": ` +
          (isOther === null
            ? `there is no such template${
              formatSpellingSuggestion(template, directory.namesOf("template"))
            }`
            : `it is a ${isOther}; move the shared settings into a [[template]]`),
      );
    } else {
      checkAgent(checking, index);
      if (template) checkIntervals(checking, index);
    }
  }
};

/**
 * Reports an error if a resource's monitor has the same interval as a monitor in the resource's
 * template.
 */
function checkIntervals(checking: ConfigValidationContext, index: number): void {
  const { operation: own, monitor, template } = checking.draft.resource?.[index] ?? {};
  const whole = checking.directory.resources[index];
  const taken = [
    ...(whole?.operation?.slice(own?.length) ?? []).flatMap((each) => each?.interval ?? []),
    ...(monitor === null && whole?.monitor ? [whole.monitor] : []),
  ];
  const path = ["resource", index];
  const written = definedEntriesWithIndex(own).map(({ index: position, value: { interval } }) => ({
    path: [...path, "operation", position, "interval"],
    interval,
  }));
  for (const each of [...written, { path: [...path, "monitor"], interval: monitor }]) {
    if (!each.interval || !taken.includes(each.interval)) continue;
    checking.error(
      each.path,
      `Cannot use the interval "${formatMillis(each.interval)}": a monitor in template ` +
        `${template} already uses it; use "${formatMillis(each.interval + 1000)}"`,
    );
  }
}

/** Checks that either the resource or its template specifies an agent. */
function checkAgent(checking: ConfigValidationContext, index: number): void {
  const { draft: { resource: resources, template: templates } } = checking;
  const resource = resources?.[index];
  if (resource?.agent !== null || resource.template === undefined) return;
  if (resource.template === null) {
    checking.error(
      ["resource", index],
      'Cannot use [[resource]]: agent is missing; add one, e.g. agent = "hb:vip"',
    );
    return;
  }
  const template = templates?.find((each) => each?.name === resource.template);
  if (template?.agent !== null) return;
  checking.error(
    ["resource", index],
    `Cannot use ${resource.name ?? "this resource"}: neither it nor its template ` +
      `${template.name} has an agent; add agent = "ocf:heartbeat:…" to one of them`,
  );
}

export const checkResourceTags: ConfigValidationRule = (checking) => {
  const { directory } = checking;
  for (const { index, value: tag } of definedEntriesWithIndex(checking.draft.tag)) {
    const path = ["tag", index, "members"];
    if (tag.members?.length === 0) {
      checking.error(path, `Cannot use tag ${tag.name ?? ""}: it has no members; add at least one`);
    }
    for (const { index: position, value: member } of definedEntriesWithIndex(tag.members)) {
      const reason = explainTagged(member);
      if (reason !== null) {
        checking.error([...path, position], `Cannot tag "${member}": ${reason}`);
      } else if (tag.members?.indexOf(member) !== position) {
        checking.error([...path, position], `Cannot tag "${member}": it is listed twice`);
      }
    }
  }

  function explainTagged(member: string): string | null {
    const kind = directory.kindOf(member);
    if (kind === "tag" || kind === "template") {
      return `it is a ${kind}; a tag can contain only resources, groups and clones`;
    }
    if (kind !== null || !directory.knowsAllNames) return null;
    const known = directory.namesOf("resource", "group", "clone");
    return `there is no such resource, group or clone${formatSpellingSuggestion(member, known)}`;
  }
};
