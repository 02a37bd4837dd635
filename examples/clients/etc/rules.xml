<?xml version="1.0" encoding="UTF-8"?>
<root>
    <application name="shop">
        <start_sequence>0</start_sequence>
        <programs>
            <program name="cart">
                <identifiers>left,right</identifiers>
                <start_sequence>1</start_sequence>
            </program>
        </programs>
    </application>
</root>
