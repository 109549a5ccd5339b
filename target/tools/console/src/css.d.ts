// SPDX-License-Identifier: Apache-2.0
// esbuild bundles the imported style sheets.
declare module "*.css";
