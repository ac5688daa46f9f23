/** The agent `ocf:hb:Filesystem`. Its parameters are a subset of the stock agent's. */
import { shellProgram } from "../../../base/mod.ts";
import SCRIPT from "./filesystem.sh" with { type: "text" };

const parameter = (name: string, text: string, isRequired = false): string =>
  `<parameter name="${name}" required="${Number(isRequired)}"><longdesc lang="en">${text}` +
  `</longdesc><shortdesc lang="en">${name}</shortdesc><content type="string"/></parameter>`;

/** A mount may replay a long journal, and an unmount may have much to write. */
const METADATA = `<?xml version="1.0"?>
<resource-agent name="Filesystem" version="1.0">
<version>1.1</version>
<longdesc lang="en">Mounts a shared disk on one node at a time.</longdesc>
<shortdesc lang="en">Mounts a shared disk</shortdesc>
<parameters>
${parameter("device", "The block device, under a name that is equal on all nodes.", true)}
${parameter("directory", "The mount point. hb creates it.", true)}
${parameter("fstype", "The type of the file system. Default: detected.")}
${parameter("options", "The mount options, separated by commas.")}
</parameters>
<actions>
<action name="start" timeout="300s"/>
<action name="stop" timeout="300s"/>
<action name="monitor" timeout="40s" interval="10s"/>
<action name="validate-all" timeout="20s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>`;

const PROGRAM = shellProgram(SCRIPT);

/** Returns the arguments of `sh -c`. */
export const filesystemScriptOf = (action: string): readonly string[] => [
  PROGRAM,
  "hb-filesystem",
  action,
  ...action === "meta-data" ? [METADATA] : [],
];
