<?xml version="1.0" encoding="UTF-8"?>
<root>
  <application name="db">
    <start_sequence>1</start_sequence>
    <partition_policy>QUORUM</partition_policy>
    <programs>
      <program name="db">
        <identifiers>node1,node2</identifiers>
        <start_sequence>1</start_sequence>
        <required>true</required>
        <running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
      </program>
    </programs>
  </application>
</root>
