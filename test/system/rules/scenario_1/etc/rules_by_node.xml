<?xml version="1.0" encoding="UTF-8"?>
<root>
  <!-- These rules are equivalent to rules.xml, but name the node of each program. -->
  <model name="on_rocky51">
    <identifiers>rocky51</identifiers>
    <start_sequence>2</start_sequence>
    <required>true</required>
  </model>
  <model name="on_rocky52">
    <reference>on_rocky51</reference>
    <identifiers>rocky52</identifiers>
  </model>
  <model name="on_rocky53">
    <reference>on_rocky51</reference>
    <identifiers>rocky53</identifiers>
  </model>
  <application name="scen1">
    <start_sequence>1</start_sequence>
    <starting_failure_strategy>CONTINUE</starting_failure_strategy>
    <programs>
      <program name="scen1_wait_nfs_mount_1">
        <reference>on_rocky51</reference>
        <start_sequence>1</start_sequence>
        <wait_exit>true</wait_exit>
      </program>
      <program name="scen1_hci">
        <reference>on_rocky51</reference>
      </program>
      <program name="scen1_config_manager">
        <reference>on_rocky51</reference>
      </program>
      <program pattern="scen1_data_">
        <reference>on_rocky51</reference>
      </program>
      <program name="scen1_external_interface">
        <reference>on_rocky51</reference>
      </program>
      <program name="scen1_wait_nfs_mount_2">
        <reference>on_rocky52</reference>
        <start_sequence>1</start_sequence>
        <wait_exit>true</wait_exit>
      </program>
      <program pattern="scen1_sensor_.*_1">
        <reference>on_rocky52</reference>
      </program>
      <program name="scen1_wait_nfs_mount_3">
        <reference>on_rocky53</reference>
        <start_sequence>1</start_sequence>
        <wait_exit>true</wait_exit>
      </program>
      <program pattern="scen1_sensor_.*_2">
        <reference>on_rocky53</reference>
      </program>
    </programs>
  </application>
</root>
