# The RPM contains the archive, so it depends on no library of the system. rpm.py provides the files and the macros.
%global __os_install_post %{nil}
%global _build_id_links none
%global debug_package %{nil}

Name: warren
Version: %{warren_version}
Release: %{warren_release}
Summary: Clustered message broker that speaks AMQP 0-9-1
License: Apache-2.0, and the licences in /usr/lib/warren/licences
AutoReqProv: no
Recommends: ca-certificates

%description
Warren serves the clients of RabbitMQ, with classic and quorum queues, streams, policies, TLS and metrics.
Several nodes form a cluster. This package holds the server and its tools.

%install
cp --archive "%{warren_files}/." "%{buildroot}"

%files
%defattr(-,root,root,-)
/usr/bin/*
/usr/lib/warren
/usr/lib/systemd/system/warren.service
/usr/lib/sysusers.d/warren.conf
/usr/share/bash-completion/completions/warrenctl
/usr/share/doc/warren
/usr/share/man/man*/*
%dir /etc/warren
%dir /etc/warren/conf.d
%config(noreplace) %verify(not group) /etc/warren/warren.conf

# In Lua, which is part of rpm, so that the package can be installed into a folder without a shell.
%post -p <lua>
if posix.access("/bin/sh", "x") then os.execute([[
  if command -v systemd-sysusers >/dev/null; then systemd-sysusers warren.conf; fi
  if getent passwd warren >/dev/null; then
    install -d -o warren -g warren -m 750 /var/lib/warren /var/lib/warren-standby
    if [ -e /etc/warren/warren.conf ]; then chgrp warren /etc/warren/warren.conf; fi
  fi
  if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
]]) end

# After an upgrade, restarts a running node unless queues would lose their majority.
%posttrans -p <lua>
if posix.access("/run/systemd/system", "x") then os.execute([[
  if ! systemctl --quiet is-active warren.service; then
    echo 'warren: to start the node, run: systemctl enable --now warren'
  elif warrenctl check_if_node_is_quorum_critical --quiet; then
    systemctl restart warren.service || echo 'warren: the node has not started. To see why, run: journalctl -u warren' >&2
  else
    echo 'warren: still running the old version, because queues need this node. When the other nodes' >&2
    echo '        are up, run: systemctl restart warren' >&2
  fi
]]) end

%preun -p <lua>
if tonumber(arg[2]) == 0 and posix.access("/run/systemd/system", "x") then
  os.execute("systemctl disable --now warren.service")
end
