<?xml version="1.0" encoding="utf-8"?>
<zone target="ACCEPT">
  <short>Conclave</short>
  <description>The links of Conclave's networks. The daemon adds them at run time, and its own nftables table decides what passes.</description>
</zone>
