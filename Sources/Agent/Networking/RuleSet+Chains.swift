import NameService

// MARK: - The sets and the rules

extension RuleSet {
    static let declarations = """
         # The links to tasks; and those together with the links to other nodes.
         set links { type ifname; }
         set ours { type ifname; }
         set networks { type ipv4_addr; flags interval; }
         # The addresses that may send on a link, and the subnet that it may open connections with.
         # Each packet is looked up in `sources`, so it has no ranges; those of guests are in `visitors`.
         set sources { type ifname . ipv4_addr; }
         set visitors { type ifname . ipv4_addr; flags interval; }
         set reach { type ifname . ipv4_addr; flags interval; }
         # Containers that are no tasks; and whatever may leave its networks.
         set guests { type ipv4_addr; flags interval; }
         set outward { type ipv4_addr; flags interval; }
         set resolvers { type ipv4_addr; }
         set upstreams { type ipv4_addr; }
         # What other nodes may send their clients to.
         set targets { type ipv4_addr . inet_proto . inet_service; }
         # A node can't answer its own address through another node, so it is not named to itself as a client.
         set hosts { type mark . ipv4_addr; }
         set virtuals { type ipv4_addr; }
         # The tasks that have a port.
         set zoned { type ipv4_addr; }
         # The host's own links that forward only for us; and each bridge among them, paired with itself.
         set shut { type ifname; }
         set bridged { type ifname . ifname; }
         # The tasks that this host reaches only for its drivers.
         set servers { type ipv4_addr; }
         # What has no task while one is replaced; and the ports that a new task does not listen on yet.
         set held_virtuals { type ipv4_addr; }
         set held_ports { type ipv4_addr . inet_service; flags interval; }
         set awaited { type ipv4_addr . inet_service; }
         # The tasks that take no new connections, and may still run.
         set leaving { type ipv4_addr; }
         map gateways { type ipv4_addr : ipv4_addr; flags interval; }
         map services { typeof ip daddr . numgen random mod \(shares) : ip daddr; flags interval; }
         map ports { typeof ip daddr . ip protocol . th dport . numgen random mod \(shares) : ip daddr . th dport; flags interval; }
         # The node of a task behind a port, and the node that a client came in by.
         map exits { type ipv4_addr : mark; }
         map entries { type ether_addr : mark; }

        """

    var chains: String { translation + steering + filters }

    private var translation: String {
        let echo = "dnat ip to \(plan.pool.prober):\(PathProbe.echoPort)"
        let query = "meta l4proto { tcp, udp } th dport 53 dnat ip to \(own):\(HostNames.responderPort)"
        let virtual = "dnat ip to ip daddr . numgen random mod \(Self.shares) map @services"
        let port =
            "meta l4proto { tcp, udp } fib daddr type local dnat ip to "
            + "ip daddr . ip protocol . th dport . numgen random mod \(Self.shares) map @ports"
        return """
             chain prerouting { type nat hook prerouting priority -110;
              iifname \(tunnel) ip daddr \(plan.address) udp dport \(PathProbe.echoPort) \(echo)
              iifname \(ingress) ip daddr \(plan.address) udp dport \(HostNames.ingressProbePort) \(echo)
              iifname { \(tunnel), \(ingress) } return
              iifname \(probe) goto probes
              ip daddr { 127.0.0.0/8, \(transit) } return
              iifname @links ip daddr @resolvers \(query)
              iifname @links ip saddr @guests ip daddr @upstreams \(query)
              iifname @links \(virtual)
              \(port)
              goto hold
             }
             # A dropped SYN leaves no entry in connection tracking, so the client's next try is translated afresh.
             chain hold {
              meta l4proto tcp ip daddr @held_virtuals drop
              ip daddr . tcp dport @held_ports fib daddr type local drop
             }
             chain probes {
              ip daddr \(own) \(query)
              ip daddr \(own) udp dport \(PathProbe.echoPort) \(echo)
              udp dport \(HostNames.ingressProbePort) ct mark set ip daddr map @exits
             }
             chain \(GuestQueries.redirecting) { }
             chain \(GuestQueries.masking) { }
             chain output { type nat hook output priority -110;
              udp dport 53 meta skuid 0 ip daddr != @networks jump \(GuestQueries.redirecting)
              \(virtual)
              ip daddr \(own) th dport \(HostNames.responderPort) return
              \(port)
              goto hold
             }
             # A task must answer through this host, and can't answer the host's loopback or another network.
             chain postrouting { type nat hook postrouting priority 90;
              oifname "lo" ct status dnat ip daddr \(own) jump \(GuestQueries.masking)
              ip saddr \(plan.pool.prober) oifname @ours snat ip to \(plan.address)
              oifname @links fib saddr type local snat ip to ip daddr map @gateways
              ct status dnat oifname . ip saddr @sources snat ip to ip daddr map @gateways
              ct status dnat oifname . ip saddr @visitors snat ip to ip daddr map @gateways
              oifname @links ct status dnat ct original ip daddr != @networks ip saddr @networks snat ip to ip daddr map @gateways
              # A task that calls its own port through a local network could not answer itself through that one.
              oifname @links ct status dnat iifname "\(HostNames.localPrefix)*" snat ip to ip daddr map @gateways
              oifname \(ingress) fib saddr type local snat ip to \(plan.address)
              oifname \(ingress) ip saddr @networks snat ip to \(plan.address)
              oifname \(ingress) ct mark . ip saddr @hosts snat ip to \(plan.address)
              oifname \(tunnel) ip saddr @guests snat ip to \(plan.address)
              oifname != @ours ip saddr @networks ip daddr != @networks masquerade
             }

            """
    }

    /// A connection through a published port of another node remembers that node, in both nodes, and is routed to it.
    private var steering: String {
        let isSteered = "ct mark & \(Mark.text(~Mark.steeringMask | Mark.steered)) == \(Mark.text(Mark.steered))"
        let exit = "ct state new ct status dnat ct original ip daddr != @networks ct mark set ip daddr map @exits"
        return """
             chain steer { type filter hook prerouting priority -90;
              iifname \(ingress) ct state new ct mark set ether saddr map @entries
              # The mark is for the check of the reverse path.
              iifname \(ingress) meta mark set \(Mark.text(Mark.steered)) return
              \(exit)
              \(isSteered) meta mark set ct mark
             }
             chain steer_own { type route hook output priority -90;
              # An error for a task of this node, such as "fragmentation needed", has its connection's mark too.
              oifname @links return
              \(exit)
              \(isSteered) ct direction original meta mark set ct mark
              ct status dnat ct direction original ct original ip daddr \(own) \(Self.setting(Mark.relayed))
             }

            """
    }

    private static func setting(_ mark: UInt32) -> String { "meta mark set meta mark | \(Mark.text(mark))" }

    private var filters: String {
        """
         # Our links route loopback addresses, for the host's own connections to a port.
         chain early { type filter hook prerouting priority -300;
          ip daddr 127.0.0.0/8 iifname @ours drop
          iifname . ip saddr @sources return
          iifname != @ours return
          ip saddr 127.0.0.0/8 drop
          iifname @links ip saddr != 0.0.0.0 iifname . ip saddr != @visitors drop
         }
         # While the responder restarts, a query is lost and asked again; a refusal would fail the lookup at once.
         chain quiet { type filter hook output priority -10;
          icmp type destination-unreachable ct reply ip saddr \(own) ct reply proto-src \(HostNames.responderPort) drop
         }
         chain drivers { type filter hook output priority -10;
          ct status dnat return
          ct state new ip daddr @servers meta skuid != { \(Set([0, driverUser]).sorted().map { "\($0)" }.joined(separator: ", ")) } reject
         }
         # A task would refuse a connection to a port that it is about to open. The client's next try finds it open.
         chain await { type filter hook postrouting priority -10;
          tcp flags & (syn | ack) == syn ip daddr . tcp dport @awaited drop
          tcp flags & (syn | ack) == syn ct status dnat ip daddr @leaving drop
         }
         chain segments { type filter hook postrouting priority 0;
          tcp flags & (syn | rst) == syn oifname { \(tunnel), \(ingress) } tcp option maxseg size set rt mtu
         }
         chain input { type filter hook input priority -10;
          iifname != \(tunnel) udp dport \(HostNames.ingressPort) drop
          iifname @ours goto inbound
          iifname != "lo" ip daddr \(transit) drop
         }
         chain inbound {
          ct state established,related goto allow
          iifname \(tunnel) ip saddr \(transit) udp dport \(HostNames.ingressPort) goto allow
          iifname \(tunnel) ip saddr \(transit) icmp type echo-request goto allow
          iifname != @links drop
          meta nfproto ipv6 drop
          ct status dnat ip daddr \(own) goto allow
          ip daddr \(transit) drop
          ip daddr @networks iifname . ip daddr != @reach drop
          ip saddr != @outward reject with icmpx admin-prohibited
         }
         chain forward { type filter hook forward priority -10;
          meta nfproto ipv6 return
          # Most packets: those of a connection with the outside.
          ct state established iifname @ours oifname != @ours \(Self.setting(Mark.foreign | Mark.accepted)) return
          ct state established oifname @ours iifname != @ours \(Self.setting(Mark.foreign | Mark.accepted)) return
          iifname @ours goto check
          oifname @ours goto check
          ct state established,related return
          ct status dnat return
          iifname @shut \(forwarding.isNarrow ? "oifname @shut" : "") iifname . oifname != @bridged drop
         }
         chain check {
          iifname != @ours \(Self.setting(Mark.foreign))
          oifname != @ours \(Self.setting(Mark.foreign))
          ct state established,related goto allow
          iifname \(ingress) ip daddr . ip protocol . th dport @targets goto allow
          iifname \(ingress) oifname \(probe) ct status dnat goto allow
          iifname \(probe) oifname @ours ip daddr \(transit) goto allow
          iifname \(probe) drop
          iifname \(ingress) drop
          iifname \(tunnel) oifname . ip saddr @reach goto allow
          iifname \(tunnel) ip saddr \(transit) oifname @links goto allow
          iifname \(tunnel) drop
          ct status dnat ct original ip daddr != @networks goto published
          iifname != @links drop
          iifname . ip daddr @reach ip daddr @virtuals reject
          iifname . ip daddr @reach goto allow
          ip daddr 224.0.0.0/3 goto allow
          ip daddr @networks drop
          oifname @ours drop
          oifname "\(HostNames.anchor)" drop
          ip saddr != @outward reject with icmpx admin-prohibited
          # Docker protects its bridges itself, and Podman does not.
          oifname "\(HostNames.localPrefix)*" drop
          oifname "podman*" ip saddr != @guests drop
          oifname "cni-podman*" ip saddr != @guests drop
          oifname "docker*" return
          oifname "br-*" return
          oifname "podman*" return
          goto allow
         }
         chain published {
          iifname @links ip saddr != @outward reject with icmpx admin-prohibited
          goto allow
         }
         chain \(Self.witness) { \(Self.setting(Mark.accepted)); }

        """
    }
}
