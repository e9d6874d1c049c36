import { computed, effect, signal } from "@preact/signals";

export type Choice = "auto" | "light" | "dark";

const KEY = "warren.theme";
const system = matchMedia("(prefers-color-scheme: dark)");
const systemIsDark = signal(system.matches);
system.addEventListener("change", () => (systemIsDark.value = system.matches));

export const choice = signal((localStorage.getItem(KEY) as Choice | null) ?? "auto");
export const theme = computed(() =>
  choice.value === "auto" ? (systemIsDark.value ? "dark" : "light") : choice.value,
);

export function choose(next: Choice) {
  choice.value = next;
  localStorage.setItem(KEY, next);
}

effect(() => void (document.documentElement.dataset.theme = theme.value));
