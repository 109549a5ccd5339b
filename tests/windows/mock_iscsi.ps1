# SPDX-License-Identifier: Apache-2.0
# Part of host.ps1: the modules iSCSI and MPIO. A login is a hashtable: Target, Address, Port, Source, Type, User, Secret, Multipath,
# and Iqn, which is the host's name at the time when the login was made (InitiatorNode of LoginToTarget_IN).

# Returns a new nexus.py and its answer to the command.
function Start-Initiator([hashtable]$Login, [string]$Command) {
	if ($windows.Service.Status -ne 'Running') { throw 'The iSCSI service has not been started.' }
	$info = [Diagnostics.ProcessStartInfo]::new('python3', "`"$($windows.Top)/tests/daemon/nexus.py`" $($Login.Port)")
	$info.RedirectStandardInput = $info.RedirectStandardOutput = $info.RedirectStandardError = $true
	$process = [Diagnostics.Process]::Start($info)
	$secrets = if ($Login.Type -ne 'NONE') { $Login.User, $Login.Secret; if ($Login.Type -eq 'MUTUALCHAP') { $windows.MutualSecret } }
	$windows.LastIsid++
	# A login without a source address follows the route.
	$source = if ($Login.Source -eq '0.0.0.0') { @(Find-NetRoute -RemoteIPAddress $Login.Address)[0].IPAddress } else { $Login.Source }
	foreach ($text in "address $($Login.Address)", "from $source", "isid $($windows.LastIsid)", "$Command $secrets") {
		$process.StandardInput.WriteLine($text)
		$answer = $process.StandardOutput.ReadLine()
	}
	if ($null -eq $answer -or $answer -like 'refused*') {
		$process.StandardInput.Close()
		throw "The login has failed: $answer"
	}
	$process, $answer
}

function Open-Session([hashtable]$Login) {
	if ($windows.Sessions | Where-Object { $_.Target -eq $Login.Target }) {
		if (-not $Login.Multipath) { throw 'The target has already been logged in via an iSCSI session.' }
		if (-not $windows.ClaimActive) { Add-Change 'A DISK APPEARS TWICE' }
	}
	$process, $null = Start-Initiator $Login "login $($Login.Target) $($Login.Iqn)"
	$session = $Login + @{ Process = $process; Id = "ffff-$($windows.LastIsid)" }
	$windows.Sessions += $session
	$session
}

function Close-Session([hashtable]$Session) {
	$Session.Process.StandardInput.WriteLine('logout 0')
	$Session.Process.StandardInput.Close()
	$Session.Process.WaitForExit()
}

function Invoke-Discovery([hashtable]$Login) {
	$process, $answer = Start-Initiator $Login "discover $($windows.Iqn)"
	$process.StandardInput.Close()
	$windows.Discovered += $answer -split ' '
}

function ConvertTo-Session([hashtable]$Session) {
	[pscustomobject]@{ SessionIdentifier = $Session.Id; TargetNodeAddress = $Session.Target; IsConnected = $true
		InitiatorNodeAddress = $Session['Iqn']; AuthenticationType = Get-Shown Type $Session.Type }
}

function Get-InitiatorPort {
	[CmdletBinding()] param()
	[pscustomobject]@{ NodeAddress = '5001b44400000001'; ConnectionType = 'SAS' }
	if ($windows.Service.Status -eq 'Running') { [pscustomobject]@{ NodeAddress = $windows.Iqn; ConnectionType = 'iSCSI' } }
}

function New-IscsiTargetPortal {
	[CmdletBinding()]
	param([Parameter(Mandatory)][string]$TargetPortalAddress, [uint16]$TargetPortalPortNumber = 3260, [string]$InitiatorPortalAddress = '0.0.0.0',
		[ValidateSet('NONE', 'ONEWAYCHAP', 'MUTUALCHAP', IgnoreCase = $false)][string]$AuthenticationType = 'NONE',
		[string]$ChapUsername, [string]$ChapSecret)
	Add-Change "New-IscsiTargetPortal $TargetPortalAddress"
	$login = @{ Address = $TargetPortalAddress; Port = $TargetPortalPortNumber; Source = $InitiatorPortalAddress
		Type = $AuthenticationType; User = $ChapUsername; Secret = $ChapSecret }
	$windows.Portals += $login
	Invoke-Discovery $login
}

function Get-IscsiTargetPortal {
	[CmdletBinding()] param()
	$windows.Portals |
		ForEach-Object { [pscustomobject]@{ TargetPortalAddress = $_.Address; TargetPortalPortNumber = $_.Port; InitiatorPortalAddress = $_.Source } }
}

function Remove-IscsiTargetPortal {
	[CmdletBinding(SupportsShouldProcess)] param([Parameter(Mandatory, ValueFromPipeline)][object[]]$InputObject, [string]$InitiatorPortalAddress)
	process {
		Add-Change 'Remove-IscsiTargetPortal'
		$windows.Portals = @($windows.Portals |
			Where-Object { $_.Address -ne $InputObject[0].TargetPortalAddress -or $_.Source -ne $InitiatorPortalAddress })
	}
}

function Update-IscsiTargetPortal {
	[CmdletBinding()] param([Parameter(Mandatory, ValueFromPipeline)][object[]]$InputObject)
	process { $windows.Portals | Where-Object { $_.Address -eq $InputObject[0].TargetPortalAddress } | ForEach-Object { Invoke-Discovery $_ } }
}

function Get-IscsiTarget { [CmdletBinding()] param() $windows.Discovered | ForEach-Object { [pscustomobject]@{ NodeAddress = $_ } } }

function Connect-IscsiTarget {
	[CmdletBinding()]
	param([Parameter(Mandatory)][string]$NodeAddress, [string]$TargetPortalAddress, [uint16]$TargetPortalPortNumber = 3260,
		[string]$InitiatorPortalAddress = '0.0.0.0', [bool]$IsPersistent, [bool]$IsMultipathEnabled, [string]$ChapUsername,
		[ValidateSet('NONE', 'ONEWAYCHAP', 'MUTUALCHAP', IgnoreCase = $false)][string]$AuthenticationType = 'NONE',
		[ValidateLength(12, 16)][string]$ChapSecret)
	if ($NodeAddress -notin $windows.Discovered) { throw 'The target name is not found or is marked as hidden from login.' }
	$login = @{ Target = $NodeAddress; Address = $TargetPortalAddress; Port = $TargetPortalPortNumber; Source = $InitiatorPortalAddress
		Type = $AuthenticationType; User = $ChapUsername; Secret = $ChapSecret; Multipath = $IsMultipathEnabled; Iqn = $windows.Iqn }
	Add-Change "Connect-IscsiTarget $TargetPortalAddress"
	ConvertTo-Session (Open-Session $login)
	if ($IsPersistent) { $windows.Stored += $login }
}

function Disconnect-IscsiTarget {
	[CmdletBinding(SupportsShouldProcess)] param([Parameter(Mandatory)][string[]]$NodeAddress)
	Add-Change 'Disconnect-IscsiTarget'
	$windows.Sessions | Where-Object { $_.Target -in $NodeAddress } | ForEach-Object { Close-Session $_ }
	$windows.Sessions = @($windows.Sessions | Where-Object { $_.Target -notin $NodeAddress })
}

function Get-IscsiSession { [CmdletBinding()] param() $windows.Sessions | ForEach-Object { ConvertTo-Session $_ } }

function Get-IscsiConnection {
	[CmdletBinding()] param([object]$IscsiSession)
	$windows.Sessions | Where-Object { $_.Id -eq $IscsiSession.SessionIdentifier } |
		ForEach-Object { [pscustomobject]@{ InitiatorAddress = Get-Shown Source $_.Source; TargetAddress = $_.Address; TargetPortNumber = $_.Port } }
}

# As documented, each call adds a session at the next restart.
function Register-IscsiSession {
	[CmdletBinding()]
	param([Parameter(Mandatory)][string[]]$SessionIdentifier, [bool]$IsMultipathEnabled, [string]$ChapUsername, [string]$ChapSecret)
	$session = @($windows.Sessions | Where-Object { $_.Id -in $SessionIdentifier })[0]
	Add-Change 'Register-IscsiSession'
	$windows.Stored += @{ Target = $session.Target; Address = $session.Address; Port = $session.Port; Source = $session.Source
		Type = $session.Type; User = $ChapUsername; Secret = $ChapSecret; Multipath = $IsMultipathEnabled; Iqn = $session.Iqn }
}

# The number of an initiator port is the last part of its address.
function Get-PortNumber([hashtable]$Login) {
	if ($Login.Source -eq '0.0.0.0') { [uint32]::MaxValue } else { [uint32]($Login.Source -replace '.*[.:]') }
}

function iscsicli {
	$command, $rest = $args
	& "Invoke-$command" @rest
}

# The arguments are those of iscsicli's usage text.
function Invoke-PersistentLoginTarget($TargetName, [ValidateSet('T')]$ReportToPnp, $Address, $Socket, $Instance, $PortNumber, $SecurityFlags,
	[int]$LoginFlags, $HeaderDigest, $DataDigest, $MaxConnections, $Time2Wait, $Time2Retain, $User, $Password, [int]$AuthType, $Key, $MappingCount) {
	if ($MappingCount -ne 0 -or $args) { throw 'Wrong number of arguments.' }
	if ($Password -like '0x*') { $Password = [Text.Encoding]::UTF8.GetString([Convert]::FromHexString($Password.Substring(2))) }
	Add-Change 'iscsicli PersistentLoginTarget'
	$windows.Stored += @{ Target = $TargetName; Address = $Address; Port = $Socket; User = $User; Secret = $Password
		Source = if ("$PortNumber" -eq '*') { '0.0.0.0' } else { $Address -replace '\d+$', $PortNumber }
		Type = ('NONE', 'ONEWAYCHAP', 'MUTUALCHAP')[$AuthType]; Multipath = [bool]($LoginFlags -band 2); Iqn = $windows.Iqn }
	$global:LASTEXITCODE = 0
}

function Invoke-RemovePersistentTarget($InitiatorName, $TargetName, $PortNumber, $Address, $Socket) {
	# _wtoi() returns INT_MAX for a larger number.
	$PortNumber = if ("$PortNumber" -eq '*') { [uint32]::MaxValue } else { [Math]::Min([long]$PortNumber, [long][int]::MaxValue) }
	$old = $windows.Stored | Where-Object { "$($_.Target) $(Get-PortNumber $_) $($_.Address) $($_.Port)" -eq "$TargetName $PortNumber $Address $Socket" } |
		Select-Object -First 1
	Add-Change 'iscsicli RemovePersistentTarget'
	$windows.Stored = @($windows.Stored | Where-Object { -not [object]::ReferenceEquals($_, $old) })
	# As documented for RemoveIScsiPersistentTarget() with ISCSI_ALL_INITIATOR_PORTS.
	if ($PortNumber -eq [uint32]::MaxValue) {
		$windows.Stored = @($windows.Stored | Where-Object { "$($_.Target) $($_.Address) $($_.Port)" -ne "$TargetName $Address $Socket" })
	}
	$global:LASTEXITCODE = [int](-not $old)
}

function Set-IscsiChapSecret { [CmdletBinding()] param([string]$ChapSecret) $windows.MutualSecret = $ChapSecret }

function Get-MSDSMAutomaticClaimSettings { [CmdletBinding()] param() Assert-Feature Multipath-IO; @{ iSCSI = $windows.Claim; SAS = $false } }

function Enable-MSDSMAutomaticClaim {
	[CmdletBinding(SupportsShouldProcess)] param([Parameter(Mandatory)][ValidateSet('iSCSI')][string]$BusType)
	Assert-Feature Multipath-IO
	Add-Change 'Enable-MSDSMAutomaticClaim'
	$windows.Claim = $true
}

function Get-MSDSMGlobalDefaultLoadBalancePolicy { [CmdletBinding()] param() Assert-Feature Multipath-IO; $windows.Policy }

function Set-MSDSMGlobalDefaultLoadBalancePolicy {
	[CmdletBinding()] param([Parameter(Mandatory)][ValidateSet('None', 'FOO', 'RR', 'LQD', 'LB')][string]$Policy)
	Add-Change 'Set-MSDSMGlobalDefaultLoadBalancePolicy'
	$windows.Policy = $Policy
}

function Get-MPIOSetting { [CmdletBinding()] param() Assert-Feature Multipath-IO; [pscustomobject]$windows.Mpio }

function Set-MPIOSetting {
	[CmdletBinding()]
	param([ValidateSet('Enabled', 'Disabled')][string]$NewPathVerificationState, [ValidateRange(10, 9999)][int]$NewPDORemovePeriod,
		[ValidateSet('Enabled', 'Disabled')][string]$CustomPathRecovery, [int]$NewPathRecoveryInterval)
	$names = @{ NewPathVerificationState = 'PathVerificationState'; NewPDORemovePeriod = 'PDORemovePeriod'
		CustomPathRecovery = 'UseCustomPathRecoveryTime'; NewPathRecoveryInterval = 'CustomPathRecoveryTime' }
	Add-Change 'Set-MPIOSetting'
	foreach ($name in $PSBoundParameters.Keys) { $windows.Mpio[$names[$name]] = $PSBoundParameters[$name] }
}
