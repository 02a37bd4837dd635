<?xml version="1.0" encoding="UTF-8"?>
<root>
    <application name="shop">
        <start_sequence>1</start_sequence>
        <programs>
            <!-- The database starts first, and runs only on the node that has its files. -->
            <program name="db">
                <identifiers>left</identifiers>
                <start_sequence>1</start_sequence>
                <required>true</required>
            </program>
            <!-- The web server prefers the other node, and moves if that node is lost. -->
            <program name="web">
                <identifiers>right,left</identifiers>
                <start_sequence>2</start_sequence>
                <running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
            </program>
        </programs>
    </application>
</root>
