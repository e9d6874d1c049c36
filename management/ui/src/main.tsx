import { render } from "preact";
import { App } from "./app";
import { restore } from "./base/session";
import "./style.css";

void restore().finally(() => render(<App />, document.getElementById("app")!));
