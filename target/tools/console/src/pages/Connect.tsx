// SPDX-License-Identifier: Apache-2.0
// The steps on the hosts.
import { Content, ExpandableSection } from "@patternfly/react-core";
import { type Script, scriptFile } from "../actions/hosts";
import { Copyable } from "../widgets/Copyable";
import { Section } from "../widgets/Section";

const commandFor = (script: Script) => (script.extension === "ps1"
	? `powershell -ExecutionPolicy Bypass -File "$HOME\\Downloads\\${scriptFile(script)}"`
	: `sudo sh ${scriptFile(script)}`);

const OnWindows = ({ script }: { script: Script }) => (
	<>
		{!script.once && <li>Give the host its final name and join it to the domain first, because both can change its IQN.</li>}
		<li>Put {scriptFile(script)} into your Downloads folder on the host, in place of any older copy.</li>
		<li>
			Open Windows PowerShell there with “Run as administrator”, and paste this line:
			<Copyable text={commandFor(script)} />
			<span className="subtle">
				Windows blocks a downloaded script that is not signed. This allows it for one run. If a Group Policy still blocks it,
				select “Unblock” in the file's properties, or have it signed.
			</span>
		</li>
		{!script.once && (
			<li>
				Whenever the script asks for a restart, restart and run the line again. A new host with several paths needs two restarts.
			</li>
		)}
	</>
);

const OnLinux = ({ script }: { script: Script }) => (
	<li>
		Copy {scriptFile(script)} to the host, and run it in that directory. As root, leave out “sudo”.
		<Copyable text={commandFor(script)} />
	</li>
);

const AfterOneLogin = ({ script }: { script: Script }) => (
	<>
		<li>Copy what you need from the new disk. Never initialize it, or add it to a cluster.</li>
		<li>
			Unmount the disk or take it offline, and log out. Then delete the file: it contains the CHAP secret.
			<Copyable text={`${commandFor(script)} ${script.extension === "ps1" ? "-Logout" : "--logout"}`} />
		</li>
	</>
);

export const RunScript = ({ script }: { script: Script }) => (
	<Section title={`Run the script on ${script.host}`}>
		<Content component="ol">
			{script.extension === "ps1" ? <OnWindows script={script} /> : <OnLinux script={script} />}
			<li>If it reports another IQN, edit the host on the tab Hosts, and download the script again.</li>
			{script.once
				? <AfterOneLogin script={script} />
				: <li>When the host's paths appear here, delete the file: it contains the CHAP secret.</li>}
		</Content>
	</Section>
);

export const ClusterSteps = () => (
	<Section title="Create a CSV and a quorum disk">
		<ExpandableSection toggleText="Show the steps">
			<Content component="ol">
				<li>
					On one host, list the disks. Each UniqueId is the “Unique ID” on the page of one of the <a href="#/disks">Disks</a>.
					<Copyable text="Get-Disk | Format-Table Number, Size, PartitionStyle, UniqueId" />
				</li>
				<li>
					In Disk Management on that host only, bring each new, empty disk online, initialize it as GPT, and create an NTFS
					volume without a drive letter. Include the quorum disk.
				</li>
				<li>
					For a new cluster, add the feature Failover Clustering to all hosts. In Failover Cluster Manager, run “Validate
					Configuration”, and then “Create Cluster” without “Add all eligible storage to the cluster”.
				</li>
				<li>
					Under Networks, open the properties of each storage network, and select “Do not allow cluster network communication on
					this network”. The hosts must share another network for their heartbeats.
				</li>
				<li>Under Storage › Disks, select “Add Disk”, and add them all.</li>
				<li>
					In the cluster's menu, select More Actions › Configure Cluster Quorum Settings › Select the quorum witness › Configure
					a disk witness, and choose the quorum disk. Its owner then appears under <a href="#/witness">Witness</a>.
				</li>
				<li>Right-click each data disk, and select “Add to Cluster Shared Volumes”. It appears in C:\ClusterStorage.</li>
			</Content>
		</ExpandableSection>
	</Section>
);
