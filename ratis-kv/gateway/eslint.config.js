import js from "@eslint/js";
import html from "eslint-plugin-html";
import globals from "globals";

export default [
    { ignores: ["**/target/", ".ringkv/"] },
    js.configs.recommended,
    {
        rules: {
            "eqeqeq": ["error", "smart"],
            "no-eval": "error",
            "no-implied-eval": "error",
            "no-var": "error",
            "prefer-const": "error",
        },
    },
    { files: ["**/src/main/resources/**/*.{js,html}"], languageOptions: { globals: globals.browser } },
    { files: ["**/*.html"], plugins: { html } },
    {
        files: ["ratis-kv/gateway/src/main/**/*.js"],
        rules: {
            "curly": "error",
            "no-restricted-properties": [
                "error",
                ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map(property => ({
                    property,
                    message: "Keys and values must stay text. Build elements with dom.js.",
                })),
            ],
        },
    },
];
