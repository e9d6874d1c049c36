// Validates Kubernetes objects against the schemas of their kinds: schemas.mjs PACKAGES FILE.json...
// PACKAGES is the folder node_modules with the schemas; each file contains a list of objects. Prints each error, and
// exits with 1 if there are any. The schemas accept unknown fields, which Kubernetes would drop. To detect such fields,
// this script also reports each field that the validation has not read.
import fs from "node:fs";
import path from "node:path";
import { pathToFileURL } from "node:url";

const packages = path.resolve(process.argv[2]);

async function kindOf(object) {
  const group = object.apiVersion.includes("/") ? object.apiVersion : `./${object.apiVersion}`;
  const name = group.startsWith("monitoring.coreos.com") ? "@kubernetes-models/prometheus-operator" : "kubernetes-models";
  // Imports by file path, because the packages are not in a folder above this file.
  const module = await import(pathToFileURL(path.join(packages, name, group, `${object.kind}.js`)));
  return module[object.kind];
}

// Returns a copy of the object. When a field is read, it is removed from `unread`.
function watched(value, where, unread) {
  if (value === null || typeof value !== "object") return value;
  const copy = Array.isArray(value) ? [] : {};
  for (const [key, each] of Object.entries(value)) {
    const place = `${where}/${key}`;
    copy[key] = watched(each, place, unread);
    if (!Array.isArray(value)) unread.add(place);
  }
  return new Proxy(copy, {
    get(target, key) {
      if (typeof key === "string") unread.delete(`${where}/${key}`);
      return target[key];
    },
  });
}

let objects = 0;
let faults = 0;
for (const file of process.argv.slice(3)) {
  for (const object of JSON.parse(fs.readFileSync(file, "utf8"))) {
    objects += 1;
    try {
      const Kind = await kindOf(object);
      const unread = new Set();
      const parts = Object.entries(object).map(([key, each]) => [key, watched(each, key, unread)]);
      // Does not pass the object to the constructor, which would copy each field and so mark it as read.
      Object.assign(new Kind(), Object.fromEntries(parts)).validate();
      if (unread.size > 0) throw new Error(`there is no field ${[...unread].join(", ")}`);
    } catch (error) {
      faults += 1;
      console.error(`${path.basename(file)}: ${object.kind} ${object.metadata?.name}: ${error.message}`);
    }
  }
}
console.log(`${objects} objects, ${faults} faults`);
process.exit(faults === 0 && objects > 0 ? 0 : 1);
