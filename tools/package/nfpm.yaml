# The packages, https://nfpm.goreleaser.com/docs/configuration. The tree is
# what the archive holds, the stage has that, a copy of this folder, and what only packages need.
name: supvisors
arch: ${ARCH}
version: ${VERSION}
release: "1"
section: admin
priority: optional
maintainer: Supvisors <supvisors@users.noreply.github.com>
homepage: https://github.com/supvisors/supvisors
license: Apache-2.0
description: |-
  process control system, alone or as a cluster
  Starts programs, watches them and starts them again when they end, as
  Supervisor does, with the same configuration, commands and XML-RPC.
  Several of them form a Supvisors cluster, which places programs on its
  nodes and starts elsewhere what is lost with one.

provides: ["supervisor (= 4.2.5)"]
conflicts: [supervisor]
# dpkg and rpm remove Supervisor's package in favour of this one. For rpm, the word is Obsoletes.
replaces: [supervisor]

contents:
  - {src: "${TREE}/bin/supvisors", dst: /usr/bin/supvisors}
  - {src: "${TREE}/bin/supervisorctl", dst: /usr/bin/supervisorctl}
  - {src: supvisors, dst: /usr/bin/supervisord, type: symlink}
  - {src: supvisors, dst: /usr/bin/pidproxy, type: symlink}
  - {src: supvisors, dst: /usr/bin/supvisorsflask, type: symlink}
  - {src: supvisors, dst: /usr/bin/echo_supervisord_conf, type: symlink}

  # rpm never writes a ghost file, and leaves it in place when it erases a former owner: Supervisor's package, or ours
  # up to 0.5.
  - {dst: /etc/supervisord.conf, type: ghost}
  - {dst: /etc/supervisor/supervisord.conf, type: ghost}
  - {dst: /etc/logrotate.d/supervisor, type: ghost}
  # scripts/rpm-post writes the first of these, and copies the second if the host has no configuration.
  - {dst: /etc/sysconfig/supvisors, type: ghost}
  - {src: "${STAGE}/package/rpm/supervisord.conf", dst: /usr/share/supvisors/etc/supervisord.conf, packager: rpm}
  - {dst: /etc/supervisord.d, type: dir, packager: rpm}
  - {dst: /run/supervisor, type: dir, packager: rpm}
  - {src: "${STAGE}/package/rpm/tmpfiles.conf", dst: /usr/lib/tmpfiles.d/supervisor.conf, packager: rpm}

  # For dpkg these belong to Debian's package, which it has a question about if ours differ. scripts/postinst puts them where there are none.
  - {src: "${STAGE}/package/supervisord.conf", dst: /usr/share/supvisors/etc/supervisor/supervisord.conf, packager: deb}
  - {src: "${STAGE}/package/supervisor.default", dst: /usr/share/supvisors/etc/default/supervisor, packager: deb}
  - {src: "${STAGE}/package/supervisor.init", dst: /usr/share/supvisors/etc/init.d/supervisor, file_info: {mode: 0755}, packager: deb}
  - {dst: /etc/supervisor/conf.d, type: dir}
  - {dst: /var/log/supervisor, type: dir}

  - {src: "${STAGE}/package/supervisor.service", dst: /usr/lib/systemd/system/supervisor.service, packager: deb}
  - {src: "${STAGE}/package/supervisor.service", dst: /usr/share/supvisors/supervisor.service, packager: deb} # scripts/postinst says why
  - {src: "${STAGE}/package/rpm/supervisor.service", dst: /usr/lib/systemd/system/supervisor.service, packager: rpm} # from writeRPMUnit
  - {src: supervisor.service, dst: /usr/lib/systemd/system/supervisord.service, type: symlink, packager: rpm}

  - {src: "${STAGE}/man/*.gz", dst: /usr/share/man/man1}
  - {src: supvisors.1.gz, dst: /usr/share/man/man1/pidproxy.1.gz, type: symlink}
  - {src: supvisors.1.gz, dst: /usr/share/man/man1/supvisorsflask.1.gz, type: symlink}
  - {src: supvisors.1.gz, dst: /usr/share/man/man1/echo_supervisord_conf.1.gz, type: symlink}
  - {src: "${TREE}/completion/supervisorctl.bash", dst: /usr/share/bash-completion/completions/supervisorctl}
  - {src: "${TREE}/completion/_supervisorctl", dst: /usr/share/zsh/vendor-completions/_supervisorctl, packager: deb}
  - {src: "${TREE}/completion/_supervisorctl", dst: /usr/share/zsh/site-functions/_supervisorctl, packager: rpm}
  - {src: "${TREE}/completion/supervisorctl.fish", dst: /usr/share/fish/vendor_completions.d/supervisorctl.fish}

  - {src: "${STAGE}/package/debian/copyright", dst: /usr/share/doc/supvisors/copyright}
  - {src: "${TREE}/licences", dst: /usr/share/doc/supvisors/licences, type: tree}
  - {src: "${STAGE}/package/examples", dst: /usr/share/doc/supvisors/examples, type: tree}
  - {src: "${STAGE}/package/debian/lintian-overrides", dst: /usr/share/lintian/overrides/supvisors, packager: deb}

overrides:
  deb:
    depends: [ca-certificates, passwd]
    scripts:
      preinstall: ${STAGE}/package/scripts/preinst
      postinstall: ${STAGE}/package/scripts/postinst
      preremove: ${STAGE}/package/scripts/prerm
      postremove: ${STAGE}/package/scripts/postrm
  rpm:
    provides: ["supervisor = 4.2.5"]
    depends: [ca-certificates, shadow-utils, systemd]
    scripts:
      preinstall: ${STAGE}/package/scripts/rpm-pre
      postinstall: ${STAGE}/package/scripts/rpm-post
      preremove: ${STAGE}/package/scripts/rpm-preun
      postremove: ${STAGE}/package/scripts/rpm-postun
rpm:
  scripts:
    posttrans: ${STAGE}/package/scripts/rpm-posttrans
  buildhost: localhost
  summary: process control system, alone or as a cluster
