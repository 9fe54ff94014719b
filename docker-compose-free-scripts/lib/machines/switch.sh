# The virtual switch: one bridge on the host, one veth pair a machine. Sourced after common.sh.

network=$(address_of machine-1)
network=${network%.*}
segment=${network##*.}
bridge=podmesh$segment
partition_table=podmesh$segment

port_of() { echo "pm$segment-$1"; }

# The networks that the machines are in; the host is the router between them.
networks() { sed -n 's/^address: *\(.*\)\..*/\1/p' "$configs"/machine-*.yaml | sort --unique; }

make_switch() {
    # Without a hardware address of its own, a bridge changes it when a machine is unplugged.
    ip link show "$bridge" >/dev/null 2>&1 ||
        ip link add "$bridge" address "$(printf '02:01:00:00:%02x:01' "$segment")" type bridge
    for each in $(networks); do ip address replace "$each.1/24" dev "$bridge"; done
    ip link set "$bridge" up
    [ "$(networks | wc --lines)" = 1 ] || sysctl --quiet --write net.ipv4.ip_forward=1
}

remove_switch() {
    nft delete table bridge "$partition_table" 2>/dev/null || true
    ip link delete "$bridge" 2>/dev/null || true
}

# The same hardware address after every start, as a real machine has it: others remember it.
hardware_address() {
    # shellcheck disable=SC2046
    printf '02:00:%02x:%02x:%02x:%02x' $(address_of "$1" | tr . ' ')
}

# plug NAME PID: gives the machine's network namespace an eth0 on the switch.
plug() {
    port=$(port_of "$1")
    address=$(address_of "$1")
    ip link delete "$port" 2>/dev/null || true
    ip link add "$port" mtu 1500 type veth \
        peer name eth0 address "$(hardware_address "$1")" netns "$2"
    ip link set "$port" master "$bridge" up
    nsenter --target "$2" --net sh -c "
        ip link set lo up
        ip address add $address/24 dev eth0
        ip link set eth0 up
        ip route add default via ${address%.*}.1"
}

# pull_cable NAME: no packet passes any more. Unlike unplug, it leaves the machine its eth0.
pull_cable() {
    ip link set "$(port_of "$1")" down 2>/dev/null ||
        ! ip link show "$(port_of "$1")" >/dev/null 2>&1 || fail "cannot unplug $1"
}

unplug() { ip link delete "$(port_of "$1")" 2>/dev/null || true; }

# partition_ports NAME…: these machines reach each other and the host, but no other machine.
partition_ports() {
    set_of_ports=$(for name in "$@"; do printf '"%s", ' "$(port_of "$name")"; done)
    nft --file - <<END
table bridge $partition_table
delete table bridge $partition_table
table bridge $partition_table {
    set cut { type ifname; elements = { ${set_of_ports%, } } }
    chain crossing {
        type filter hook forward priority 0; policy accept;
        iifname @cut oifname != @cut drop
        iifname != @cut oifname @cut drop
    }
}
END
}
