<?xml version="1.0" encoding="UTF-8"?>
<root>
  <model name="required">
    <start_sequence>2</start_sequence>
    <required>true</required>
  </model>
  <!-- No identifiers are needed: each program is known to one node only, and that is where it starts. So the same rules serve all
       nodes and the node of a developer. -->
  <application name="scen1">
    <start_sequence>1</start_sequence>
    <starting_failure_strategy>CONTINUE</starting_failure_strategy>
    <programs>
      <program pattern="">
        <reference>required</reference>
      </program>
      <!-- The longest matching pattern wins. All these programs must exit before the next step begins. -->
      <program pattern="wait_nfs_mount">
        <reference>required</reference>
        <start_sequence>1</start_sequence>
        <wait_exit>true</wait_exit>
      </program>
    </programs>
  </application>
</root>
