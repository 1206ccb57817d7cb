#!/bin/sh
# Stands in for systemctl on the hosts of testenv/hosts.py: it runs the units of deploy/ as their users, without their
# sandboxes. While /run/interrupt exists, each change that it is asked for the first time kills its caller instead.
#
# SPDX-License-Identifier: Apache-2.0
set -euf
if [ "$1" = show ]; then
    for name in $(find /run/units -type f | sed 's|.*/||; s/\.[a-z]*$//' | grep -vxE 'musterd|muster-duties' | sort -u); do
        active=inactive file=disabled
        [ ! -e "/run/units/$name.failed" ] || active=failed
        ! kill -0 "$(cat "/run/units/$name.pid" 2>/dev/null)" 2>/dev/null || active=active
        [ ! -e "/run/units/$name.enabled" ] || file=enabled
        case $name in *.timer) ;; *) name=$name.service ;; esac
        printf 'Id=%s\nActiveState=%s\nUnitFileState=%s\n\n' "$name" $active $file
    done
    exit
fi
verb=$1 name=$2 state=/run/units/$2
case $name in
*.timer) unit=/units/$name ;;
*@*) unit=/units/${name%@*}@.service ;;
*) unit=/units/$name.service ;;
esac
[ -f "$unit" ] || { echo "Unit $name not found." >&2; exit 5; }

values() { sed -n "s/^$1=//p" "$unit" | sed "s/%i/${name#*@}/g; s/%n/$name/g; s|^/usr/bin/|/opt/|"; }
is_active() { [ -e "$state.pid" ] && kill -0 "$(cat "$state.pid")" 2>/dev/null; }

run() { # The setting that has the command.
    for assignment in $(values Environment); do export "${assignment?}"; done
    for file in $(values EnvironmentFile); do
        [ -f "${file#-}" ] || continue
        while read -r line; do
            case $line in '' | '#'*) ;; *) export "${line?}" ;; esac
        done <"${file#-}"
    done
    user=$(values User)
    for folder in $(values StateDirectory); do install -d -m 0700 -o "$user" "/var/lib/$folder"; done
    for folder in $(values RuntimeDirectory); do install -d -m 0750 -o "$user" -g "$user" "/run/$folder"; done
    for credential in $(values LoadCredential); do
        [ -f "/etc/credstore/$credential" ] || continue
        export CREDENTIALS_DIRECTORY="/run/credentials/$name.service"
        install -D -m 0400 -o "$user" "/etc/credstore/$credential" "$CREDENTIALS_DIRECTORY/$credential"
    done
    eval "exec setsid setpriv --reuid $user --regid $user --init-groups $(values "$1" | sed 's/^-//; s/\$\$/$/g')"
}

case $verb in
is-active) is_active || exit 3; exit ;;
is-failed) [ -e "$state.failed" ]; exit ;;
is-enabled) [ -e "$state.enabled" ]; exit ;;
esac
if [ -e /run/interrupt ] && [ "${3:-}" != wanted ] && ! grep -qsx "$verb $name" /run/interrupt; then
    echo "$verb $name" >>/run/interrupt
    kill -KILL $PPID
    exit 1
fi
case $verb:$name:$(values Type) in
enable:*) touch "$state.enabled" ;;
disable:*) rm -f "$state.enabled" ;;
stop:*.timer:) rm -f "$state.pid" ;;
stop:*)
    ! is_active || kill "$(cat "$state.pid")"
    while is_active; do sleep 0.02; done
    rm -f "$state.pid"
    ;;
start:*.timer:) echo 1 >"$state.pid" ;;
start:*:oneshot)
    rm -f "$state.failed"
    touch "$state.ran"
    result=success
    (run ExecStart) >>"/var/log/$name.log" 2>&1 || result=exit-code
    (export SERVICE_RESULT=$result && run ExecStopPost) >>"/var/log/$name.log" 2>&1 || true
    [ $result = success ] || { touch "$state.failed"; exit 1; }
    ;;
start:*)
    is_active || {
        run ExecStart >>"/var/log/$name.log" 2>&1 &
        echo $! >"$state.pid"
    }
    case $(values Wants) in *muster-duties*) "$0" start muster-duties wanted ;; esac
    ;;
*) exit 2 ;;
esac
