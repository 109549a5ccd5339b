# SPDX-License-Identifier: Apache-2.0
# The web console. Only these targets need Node.js. They work on a copy, so that npm and Debian's tools write nothing into the tree.
CONSOLE := $(B)/console/source

$(CONSOLE)/node_modules/.installed: target/console/package-lock.json
	@command -v npm > /dev/null || .ci/deps console
	@mkdir -p $(CONSOLE)
	@cp $(addprefix target/console/,package.json package-lock.json .npmrc) $(CONSOLE)
	cd $(CONSOLE) && npm ci --include=dev
	@touch $@

console-source: $(CONSOLE)/node_modules/.installed
	@rm -rf $(addprefix $(CONSOLE)/,src static debian)
	@tar -c -C target/console --exclude=node_modules . | tar -x -C $(CONSOLE)

console: console-source
	cd $(CONSOLE) && node build.js

console-deb: console
	@.ci/deps deb
	@rm -f $(B)/console/cockpit-holdfast_*
	@sed 's/^holdfast /cockpit-holdfast /' debian/changelog > $(CONSOLE)/debian/changelog
	cd $(CONSOLE) && env -u DESTDIR -u MAKEFLAGS -u MAKELEVEL dpkg-buildpackage -b --no-sign --no-pre-clean
	@ls $(B)/console/*.deb

.PHONY: console-source console console-deb
