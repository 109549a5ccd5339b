// SPDX-License-Identifier: Apache-2.0
import hooks from "eslint-plugin-react-hooks";
import typescript from "typescript-eslint";

export default [
	...typescript.configs.strict,
	hooks.configs.flat["recommended-latest"],
	{
		rules: {
			eqeqeq: "error",
			"max-len": ["error", { code: 140, tabWidth: 4 }],
			"no-restricted-syntax": ["error", {
				selector: "[name=/^(dangerouslySetInnerHTML|innerHTML|outerHTML)$/]",
				message: "Names that hosts send must stay text.",
			}],
		},
	},
	{
		ignores: ["src/cli/run.ts"],
		rules: { "no-restricted-properties": ["error", { object: "cockpit", property: "spawn", message: "Use cli/run.ts." }] },
	},
];
