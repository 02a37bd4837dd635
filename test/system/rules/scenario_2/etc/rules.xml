<?xml version="1.0" encoding="UTF-8"?>
<root>
  <alias name="servers">server_1,server_2,server_3</alias>
  <alias name="consoles">console_1,console_2,console_3</alias>

  <!-- All six nodes share one host, whose capacity is 100. The services use 54 in all, and each item's windows use 20. -->
  <model name="data_bus">
    <start_sequence>1</start_sequence>
    <required>true</required>
    <expected_loading>2</expected_loading>
  </model>
  <model name="check_data_bus">
    <start_sequence>2</start_sequence>
    <required>true</required>
    <wait_exit>true</wait_exit>
  </model>
  <model name="service">
    <start_sequence>3</start_sequence>
    <required>true</required>
    <expected_loading>4</expected_loading>
  </model>

  <!-- The services start by themselves, on the servers. -->
  <application pattern="scen2_srv_">
    <distribution>SINGLE_INSTANCE</distribution>
    <identifiers>servers</identifiers>
    <start_sequence>1</start_sequence>
    <starting_strategy>LESS_LOADED</starting_strategy>
    <starting_failure_strategy>STOP</starting_failure_strategy>
    <programs>
      <program name="scen2_internal_data_bus">
        <reference>data_bus</reference>
        <running_failure_strategy>RESTART_APPLICATION</running_failure_strategy>
      </program>
      <program name="scen2_check_internal_data_bus">
        <reference>check_data_bus</reference>
      </program>
      <program pattern="">
        <reference>service</reference>
      </program>
      <!-- The programs for the common bus start last, because the others work without it. -->
      <program name="scen2_check_common_data_bus">
        <reference>check_data_bus</reference>
        <start_sequence>4</start_sequence>
      </program>
      <program name="scen2_common_bus_interface">
        <reference>service</reference>
        <start_sequence>5</start_sequence>
      </program>
    </programs>
  </application>

  <!-- The windows are opened on request, on the console where the request is made. -->
  <application pattern="scen2_hci_">
    <distribution>SINGLE_INSTANCE</distribution>
    <identifiers>consoles</identifiers>
    <starting_strategy>LOCAL</starting_strategy>
    <starting_failure_strategy>CONTINUE</starting_failure_strategy>
    <programs>
      <program name="scen2_internal_data_bus">
        <reference>data_bus</reference>
        <running_failure_strategy>STOP_APPLICATION</running_failure_strategy>
      </program>
      <program name="scen2_check_internal_data_bus">
        <reference>check_data_bus</reference>
      </program>
      <program pattern="">
        <start_sequence>3</start_sequence>
        <expected_loading>6</expected_loading>
      </program>
    </programs>
  </application>
</root>
