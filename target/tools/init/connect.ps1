# SPDX-License-Identifier: Apache-2.0

<#
.SYNOPSIS
Connects this host to its Holdfast targets. The script contains CHAP secrets.
.DESCRIPTION
Sets up the iSCSI service, MPIO, the timeouts, and the persistent sessions of each path. It can be repeated, and never ends a session.
With "once": true below, it is for temporary LUNs: it logs in on one path, and not at a boot.
Exit status: 0 done, 1 failed, 3010 restart the host and run the script again. It has not been tested on Windows itself.
.PARAMETER Check
Changes nothing. Prints this host's storage settings and events without secrets, then lists what differs. Exits with 1 if anything does.
.PARAMETER Logout
For temporary LUNs: ends their sessions. Take their disks offline first.
.EXAMPLE
powershell -ExecutionPolicy Bypass -File .\connect-hv1.ps1
Run this as administrator. The script is not signed, so Windows blocks a downloaded copy by default.
#>
#Requires -Version 5.1
#Requires -RunAsAdministrator
[CmdletBinding()]
param([switch]$Check, [switch]$Logout)

$settings = ConvertFrom-Json @'
@SETTINGS@
'@

$ErrorActionPreference = 'Stop'
# Has the times of changes that need a restart, and for each path "TIME-OF-THE-SCRIPT HASH-OF-THE-LOGIN".
# "PATH,shown" has the authentication types that Windows showed for the logins that this script had just stored.
# "PATH,sessions" has the number of sessions that the last script asked for.
# "PATH,initiator" has this host's IQN at the time when the logins were stored.
$stateKey = 'HKLM:\SOFTWARE\Holdfast'
# A failover between two servers includes fencing.
$outageSeconds = if ($settings.deployment -eq 'two-servers') { 120 } else { 60 }
$removeSeconds = $outageSeconds
$removeSecondsMax = 9999 # Set-MPIOSetting may refuse more
$failed = $false
# ISCSI_AUTH_TYPES, and the initiator port of a login without a source address.
$authNumbers = @{ NONE = 0; ONEWAYCHAP = 1; MUTUALCHAP = 2 }
$anyPort = [uint32]::MaxValue

function Get-RegistryValue([string]$Key, [string]$Name) {
	$values = Get-ItemProperty -Path $Key -ErrorAction SilentlyContinue
	if ($values -and $values.PSObject.Properties[$Name]) { $values.$Name }
}

# A DWORD of 0xffffffff, which means "for ever", may be returned as -1.
function Get-RegistryNumber([string]$Key, [string]$Name) {
	$value = Get-RegistryValue $Key $Name
	if ($null -ne $value) { [long]$value -band [long][uint32]::MaxValue }
}

function Save-State([string]$Name, [string]$Value) {
	if (-not (Test-Path -Path $stateKey)) { $null = New-Item -Path $stateKey }
	Set-ItemProperty -Path $stateKey -Name $Name -Value $Value
}

function Test-RestartPending([string]$Reason) {
	$boot = (Get-CimInstance -ClassName Win32_OperatingSystem).LastBootUpTime
	[long](Get-RegistryValue $stateKey $Reason) -gt $boot.ToUniversalTime().Ticks
}

# Runs the action, or with -Check only reports it. Restart: the reason for which the change needs one.
function Invoke-Change([string]$Description, [scriptblock]$Action, [string]$Restart) {
	if ($Check) {
		Write-Output "Needed: $Description"
		$script:failed = $true
		return
	}
	Write-Output "Changing: $Description"
	if ($Restart) { Save-State $Restart ([datetime]::UtcNow.Ticks) }
	$null = & $Action
}

function Exit-Script([switch]$Restart) {
	if ($failed) { exit 1 }
	if ($Restart) {
		Write-Output 'Restart this host (drain a cluster node first), then run this script again.'
		exit 3010
	}
	Write-Output 'This host is connected on all paths.'
	exit 0
}

# For a bug report. Properties are named, because a stored login may contain its secret.
function Write-HostReport {
	$sections = [ordered]@{
		'Windows' = { Get-CimInstance -ClassName Win32_OperatingSystem | Format-List CSName, Caption, Version, LocalDateTime, LastBootUpTime }
		'initiator ports' = { Get-InitiatorPort | Format-Table NodeAddress, ConnectionType }
		'addresses' = { Get-NetIPAddress | Format-Table InterfaceAlias, IPAddress, PrefixLength }
		'sessions' = {
			foreach ($session in Get-IscsiSession) {
				$session | Format-List TargetNodeAddress, InitiatorSideIdentifier, AuthenticationType, IsConnected, IsPersistent
				Get-IscsiConnection -IscsiSession $session | Format-List InitiatorAddress, TargetAddress, TargetPortNumber
			}
		}
		'stored logins' = {
			Get-CimInstance -Namespace root\wmi -ClassName MSiSCSIInitiator_PersistentLoginClass | ForEach-Object {
				"$($_.TargetName) at $($_.TargetPortal.Address), initiator port $($_.InitiatorPortNumber), AuthType $($_.LoginOptions.AuthType)"
			}
		}
		'timeouts' = { Get-InitiatorKey | ForEach-Object { Get-ItemProperty -Path $_ } | Format-List LinkDownTime, MaxRequestHoldTime }
		'MPIO' = { Get-MPIOSetting | Out-String; "Default policy: $(Get-MSDSMGlobalDefaultLoadBalancePolicy)" }
		'events' = {
			Get-WinEvent -LogName System -MaxEvents 2000 |
				Where-Object { $_.ProviderName -match 'iscsi|mpio|msdsm|^disk$|FailoverClustering' } | Select-Object -First 100 |
				ForEach-Object { "$($_.TimeCreated.ToUniversalTime().ToString('u')) $($_.ProviderName) $($_.Id) $($_.Message)" }
		}
		'cluster nodes' = { Get-ClusterNode | Format-Table Name, State }
		'cluster networks' = { Get-ClusterNetwork | Format-Table Address, Role, State }
		'disks' = { Get-Disk | Format-Table Number, SerialNumber, BusType, Size, IsOffline, IsClustered }
	}
	foreach ($title in $sections.Keys) {
		Write-Output "===== $title ====="
		try { (& $sections[$title] | Out-String -Width 200).Trim() } catch { Write-Output "Not available: $_" }
	}
	Write-Output '===== result ====='
}

function Get-Iqn { Get-InitiatorPort | Where-Object ConnectionType -eq iSCSI | ForEach-Object { $_.NodeAddress } | Sort-Object -Unique }

function Initialize-Service {
	$service = Get-Service -Name MSiSCSI
	if ($service.Status -ne 'Running') {
		Invoke-Change 'start the iSCSI service' { Start-Service -Name MSiSCSI }
		if ($Check) { Exit-Script }
	}
	$iqns = @(Get-Iqn)
	if (-not ($settings.initiators | Where-Object { $iqns -like $_ })) {
		throw ("This script is for $($settings.initiators), but this host is $iqns. If it is the right host, edit its IQN in the " +
			"web console, or run on the server: holdfast host set $($settings.host) initiators=$iqns")
	}
	if ($service.StartType -ne 'Automatic') {
		Invoke-Change 'start the iSCSI service at boot' { Set-Service -Name MSiSCSI -StartupType Automatic }
	}
}

# For each login to other storage, whether it may use mutual CHAP. A session can show NONE although it uses CHAP.
function Get-OtherLogin {
	$own = @($settings.logins | ForEach-Object { $_.targets })
	$stored = @(Get-CimInstance -Namespace root\wmi -ClassName MSiSCSIInitiator_PersistentLoginClass | Where-Object TargetName -notin $own)
	$stored | ForEach-Object { "$($_.LoginOptions.AuthType)" -notin "$($authNumbers.NONE)", "$($authNumbers.ONEWAYCHAP)" }
	foreach ($session in Get-IscsiSession | Where-Object TargetNodeAddress -notin $own) {
		$type = "$($session.AuthenticationType)"
		if ($stored | Where-Object TargetName -eq $session.TargetNodeAddress) { $type -eq 'MUTUALCHAP' } else { $type -ne 'ONEWAYCHAP' }
	}
}

# Whether other storage or the boot may depend on the initiator's settings, which apply to all its disks.
function Test-InitiatorShared {
	$boot = @(Get-Disk | Where-Object { $_.IsBoot -or $_.IsSystem })
	@(Get-OtherLogin).Count -or -not $boot -or ($boot | Where-Object BusType -eq iSCSI)
}

# On a cluster node, Get-Disk can omit disks, so an adapter counts too.
function Test-OtherBus {
	(Get-Disk | Where-Object { $_.BusType -in 'Fibre Channel', 'SAS' }) -or
		((Test-Path -Path 'HKLM:\Cluster') -and (Get-InitiatorPort | Where-Object ConnectionType -ne iSCSI))
}

function Get-InitiatorKey {
	$adapters = 'HKLM:\SYSTEM\CurrentControlSet\Control\Class\{4D36E97B-E325-11CE-BFC1-08002BE10318}'
	$drivers = @(Get-ItemProperty -Path "$adapters\*" -ErrorAction SilentlyContinue |
		Where-Object { $_.DriverDesc -eq 'Microsoft iSCSI Initiator' -or $_.MatchingDeviceId -eq 'root\iscsiprt' })
	if (-not $drivers) { throw "The iSCSI initiator has no key under $adapters." }
	$drivers | ForEach-Object { "$adapters\$($_.PSChildName)\Parameters" }
}

function Install-Mpio {
	if ((Get-WindowsFeature -Name Multipath-IO).InstallState -notin 'Installed', 'InstallPending') {
		Invoke-Change 'install MPIO' {
			if (-not (Install-WindowsFeature -Name Multipath-IO).Success) { throw 'MPIO could not be installed.' }
		}
	}
	if ((Get-WindowsFeature -Name Multipath-IO).InstallState -ne 'Installed') { Exit-Script -Restart }
	if (-not (Get-MSDSMAutomaticClaimSettings).iSCSI) {
		# For the disks that MPIO claims, PDORemovePeriod takes the place of MaxRequestHoldTime.
		foreach ($key in Get-InitiatorKey) {
			$hold = [Math]::Min([long](Get-RegistryNumber $key MaxRequestHoldTime), [long]$removeSecondsMax)
			$script:removeSeconds = [Math]::Max([long]$removeSeconds, $hold)
		}
		Invoke-Change 'let MPIO claim iSCSI disks' { Enable-MSDSMAutomaticClaim -BusType iSCSI -Confirm:$false } -Restart ClaimChanged
	}
	# The policy applies to the MPIO disks of all buses.
	if ("$(Get-MSDSMGlobalDefaultLoadBalancePolicy)".Trim() -eq 'None' -and -not (Test-InitiatorShared) -and -not (Test-OtherBus)) {
		Invoke-Change 'use Round Robin' { Set-MSDSMGlobalDefaultLoadBalancePolicy -Policy RR }
	}
}

# Timeouts that an administrator has raised stay as they are.
function Set-MpioTimeout {
	# Get-MPIOSetting is documented only by its text.
	$now = @{}
	Get-MPIOSetting | Out-String -Stream | ForEach-Object { if ($_ -match '(\w+)\s*:\s*(\w+)') { $now[$Matches[1]] = $Matches[2] } }
	$new = @{}
	if ($now.PathVerificationState -ne 'Enabled') { $new.NewPathVerificationState = 'Enabled' }
	if ([long]$now.PDORemovePeriod -lt $removeSeconds) { $new.NewPDORemovePeriod = $removeSeconds }
	if ($now.UseCustomPathRecoveryTime -ne 'Enabled') { $new.CustomPathRecovery = 'Enabled' }
	if ([int]$now.CustomPathRecoveryTime -gt 30) { $new.NewPathRecoveryInterval = 30 }
	if ($new.Count) {
		$text = $new.Keys | Sort-Object | ForEach-Object { "-$_ $($new[$_])" }
		Invoke-Change "Set-MPIOSetting $text" { Set-MPIOSetting @new } -Restart TimeoutsChanged
	}
	# Set-MPIOSetting -NewDiskTimeout sets the same value, but may refuse more than 100.
	$key = 'HKLM:\SYSTEM\CurrentControlSet\Services\Disk'
	if ([long](Get-RegistryNumber $key TimeOutValue) -lt $outageSeconds) {
		Invoke-Change "set the disk timeout to $outageSeconds s" {
			Set-ItemProperty -Path $key -Name TimeOutValue -Value $outageSeconds
		} -Restart TimeoutsChanged
	}
}

function Set-InitiatorTimeout([string]$Name, [int]$Default, [int]$Minimum = 0, [long]$Maximum = [uint32]::MaxValue) {
	foreach ($key in Get-InitiatorKey) {
		$now = Get-RegistryNumber $key $Name
		if ($null -eq $now) { $now = $Default }
		$new = [Math]::Min([Math]::Max([long]$now, [long]$Minimum), [long]$Maximum)
		if ($new -lt $now -and (Test-InitiatorShared)) {
			Write-Output "Note: $Name stays at $now s instead of $new s, because other storage or the boot disk depends on it."
		} elseif ($new -ne $now) {
			Invoke-Change "set $Name to $new s" { Set-ItemProperty -Path $key -Name $Name -Value ([int]$new) } -Restart TimeoutsChanged
		}
	}
}

function Get-ChapArgument($Auth) {
	if ($Auth.user) { @{ ChapUsername = $Auth.user; ChapSecret = $Auth.secret } } else { @{} }
}

function Get-AuthenticationType($Auth) {
	if ($Auth.mutual_user) { 'MUTUALCHAP' } elseif ($Auth.user) { 'ONEWAYCHAP' } else { 'NONE' }
}

# Windows has one mutual secret for all targets, so that of other storage must stay.
function Set-MutualSecret($Auth) {
	if (-not $Auth.mutual_user) { return }
	if ($true -in @(Get-OtherLogin)) {
		Write-Warning ("Other storage may use this host's mutual CHAP secret, so the secret stays. If no other storage does, run " +
			"Set-IscsiChapSecret -ChapSecret with the mutual_secret at the top of this script.")
	} else {
		Set-IscsiChapSecret -ChapSecret $Auth.mutual_secret
	}
}

# Windows connects only to targets that it has discovered.
function Find-Target([string]$Target, [hashtable]$Route) {
	$portals = Get-IscsiTargetPortal | Where-Object {
		$_.TargetPortalAddress -eq $Route.TargetPortalAddress -and $_.TargetPortalPortNumber -eq $Route.TargetPortalPortNumber
	}
	foreach ($portal in $portals) {
		try {
			if (-not (Get-IscsiTarget | Where-Object NodeAddress -eq $Target)) { $portal | Update-IscsiTargetPortal }
			return
		} catch {
			# Its secret or source address may be outdated, and no cmdlet changes them.
			$bound = if ($portal.InitiatorPortalAddress) { @{ InitiatorPortalAddress = $portal.InitiatorPortalAddress } } else { @{} }
			$portal | Remove-IscsiTargetPortal @bound -Confirm:$false
		}
	}
	$chap = Get-ChapArgument $settings.discovery
	if ($chap.Count) { $chap.AuthenticationType = 'ONEWAYCHAP' }
	New-IscsiTargetPortal @Route @chap
}

# Windows does not show a stored secret. All users can read the registry key, so the hash is a slow one.
function Get-LoginHash([string]$Path, [string]$Source, $Auth) {
	$text = $Source, $mpio, $Auth.user, $Auth.secret, $Auth.mutual_secret -join "`n"
	$salt = [Text.Encoding]::UTF8.GetBytes($Path)
	[Convert]::ToBase64String([Security.Cryptography.Rfc2898DeriveBytes]::new($text, $salt, 20000).GetBytes(18))
}

function Get-StoredLogin([string]$Target, [ipaddress]$Address, [int]$Port) {
	Get-CimInstance -Namespace root\wmi -ClassName MSiSCSIInitiator_PersistentLoginClass | Where-Object {
		$_.TargetName -eq $Target -and ($_.TargetPortal.Address -as [ipaddress]) -eq $Address -and $_.TargetPortal.Port -eq $Port
	}
}

function Assert-StorableUser($Auth) {
	if ($Auth.user -match '^[*-]|"') { throw 'iscsicli cannot store this CHAP user (expected no quotes, and no * or - at its start).' }
}

# Stores a login without a session. Old: a stored login whose network card it is to use.
function Add-StoredLogin([string]$Target, [ipaddress]$Address, [int]$Port, $Auth, $Old) {
	$instance, $card, $user, $secret = '*', '*', '*', '*'
	if ($Old -and $Old.InitiatorPortNumber -ne $anyPort) { $instance, $card = $Old.InitiatorInstance, $Old.InitiatorPortNumber }
	if ($Auth.user) {
		Assert-StorableUser $Auth
		# In hexadecimal, because PowerShell 5.1 and iscsicli both interpret some characters.
		$user, $secret = $Auth.user, ('0x' + [BitConverter]::ToString([Text.Encoding]::UTF8.GetBytes($Auth.secret)).Replace('-', ''))
	}
	$flags = if ($mpio) { 2 } else { 0 } # ISCSI_LOGIN_FLAG_MULTIPATH_ENABLED
	$type = $authNumbers[(Get-AuthenticationType $Auth)]
	$said = iscsicli PersistentLoginTarget $Target T "$Address" $Port $instance $card '*' $flags '*' '*' '*' '*' '*' $user $secret $type '*' 0
	if ($LASTEXITCODE) { throw "iscsicli PersistentLoginTarget failed: $said" }
}

# The logins that a portal should have, each as a stored one whose network card it uses. Own: the Count of the last script.
# A card keeps a higher number that the administrator has chosen.
function Get-WantedLogin([object[]]$Stored, [int]$Count, [int]$Own) {
	if (-not $mpio) { return $Stored | Select-Object -First 1 }
	$cards = @($Stored | Group-Object InitiatorPortNumber)
	foreach ($card in $cards) {
		# Beside a login with a source address, one without is no further path.
		$isPath = $cards.Count -eq 1 -or $card.Group[0].InitiatorPortNumber -ne $anyPort
		if ($isPath -and ($card.Count -lt $Count -or $card.Count -eq $Own)) { @($card.Group[0]) * $Count } else { $card.Group }
	}
}

# Replaces the stored logins to a portal with those of Get-WantedLogin, and with at least Count.
# NewSessions: the identifiers of the sessions, if this run has opened them all. They replace logins without a source address.
function Update-StoredLogin([string]$Target, [ipaddress]$Address, [int]$Port, $Auth, [object[]]$Wanted, [int]$Count, [string[]]$NewSessions) {
	if (-not $NewSessions) { Assert-StorableUser $Auth }
	$replaced = 0
	try {
		foreach ($old in @(Get-StoredLogin $Target $Address $Port)) {
			if (-not (Get-StoredLogin $Target $Address $Port | Where-Object InitiatorPortNumber -eq $old.InitiatorPortNumber)) { continue }
			# iscsicli reads the number as a signed one, which cannot hold $anyPort. A * may remove the logins of all cards.
			$card = if ($old.InitiatorPortNumber -eq $anyPort) { '*' } else { $old.InitiatorPortNumber }
			$said = iscsicli RemovePersistentTarget $old.InitiatorInstance $old.TargetName $card $old.TargetPortal.Address $old.TargetPortal.Port
			if ($LASTEXITCODE) { throw "iscsicli RemovePersistentTarget failed: $said" }
		}
		# Register-IscsiSession stores the session's type of authentication, which is certain only for a new session.
		$chap = Get-ChapArgument $Auth
		foreach ($id in $NewSessions) {
			Register-IscsiSession -SessionIdentifier $id -IsMultipathEnabled $mpio @chap
			$replaced++
		}
	} finally {
		foreach ($card in $Wanted | Where-Object { $mpio -or -not $replaced } | Group-Object InitiatorPortNumber) {
			$old = $card.Group[0]
			$have = @(Get-StoredLogin $Target $Address $Port | Where-Object InitiatorPortNumber -eq $old.InitiatorPortNumber).Count
			if ($old.InitiatorPortNumber -eq $anyPort) { $have = [Math]::Max($have, $replaced) }
			for (; $have -lt $card.Count; $have++) { Add-StoredLogin $Target $Address $Port $Auth $old }
		}
	}
	if (-not $Wanted) { 1..$Count | ForEach-Object { Add-StoredLogin $Target $Address $Port $Auth $null } }
}

function Get-ShownType([object[]]$Stored) { "types $($Stored | ForEach-Object { "$($_.LoginOptions.AuthType)" } | Sort-Object -Unique)" }

# Returns the address and port of ADDRESS:PORT,TAG, and this host's address on the route to it.
function Resolve-Portal([string]$Portal) {
	$null = $Portal -match '^\[?(.+?)\]?:(\d+),\d+$'
	$port = [int]$Matches[2]
	$address = [Net.Dns]::GetHostAddresses($Matches[1])[0]
	$address, $port, @(Find-NetRoute -RemoteIPAddress "$address")[0].IPAddress
}

# Count: how many sessions the path should have.
function Connect-Path([string]$Target, [string]$Portal, $Auth, [int]$Count) {
	$address, $port, $source = Resolve-Portal $Portal
	$path = "$Target,$Portal"
	$created, $storedHash = "$(Get-RegistryValue $stateKey $path)" -split ' '
	if ([long]$created -gt $settings.created) { throw "A newer script has run ($stateKey). Use 'holdfast host script'." }
	$hash = Get-LoginHash $path $source $Auth
	$type = Get-AuthenticationType $Auth
	$chap = Get-ChapArgument $Auth
	$iqns = @(Get-Iqn)

	$sessions = @(foreach ($candidate in Get-IscsiSession | Where-Object { $_.TargetNodeAddress -eq $Target -and $_.IsConnected }) {
		Get-IscsiConnection -IscsiSession $candidate |
			Where-Object { ($_.TargetAddress -as [ipaddress]) -eq $address -and $_.TargetPortNumber -eq $port } |
			ForEach-Object { @{ Source = "$($_.InitiatorAddress)"; Iqn = $candidate.InitiatorNodeAddress } }
	})
	$stored = @(Get-StoredLogin $Target $address $port)
	$own = [Math]::Max([int](Get-RegistryValue $stateKey "$path,sessions"), 1)
	$wanted = @(Get-WantedLogin $stored $Count $own)
	$isTidy = $stored -and $wanted.Count -eq $stored.Count
	# Windows may not show a session's CHAP type or source address, and a new session would show no more. The hash detects changes.
	$sources = @($source) + @(if ($storedHash -and $stored) { '', '0.0.0.0', '::' })
	# Without MPIO, a target cannot have a second session.
	$usable = @($sessions | Where-Object { -not $mpio -or $_.Source -in $sources })
	$missing = [Math]::Max($Count - $usable.Count, 0)
	# A stored login keeps the IQN that the host had then. Without a record of that, the sessions show it.
	$storedIqn = Get-RegistryValue $stateKey "$path,initiator"
	$isRenamed = if ($storedIqn) { $storedIqn -ne "$iqns" } else { [bool]($sessions | Where-Object { $_.Iqn -and $_.Iqn -notin $iqns }) }
	$isOutdated = $isRenamed -or $storedHash -ne $hash
	$hasType = (Get-ShownType $stored) -in "types $($authNumbers[$type])", (Get-RegistryValue $stateKey "$path,shown")
	# Without a usable session, the stored login may be wrong in a way that Windows does not show, or be another network card's.
	$isStored = $isTidy -and $hasType -and -not $isOutdated -and -not $missing
	$countDiffers = $stored -and -not $isTidy -and $sessions.Count + $missing -ne $wanted.Count

	# The sessions that exist keep their number, IQN, secret and source address until the restart.
	if (-not $Check -and $sessions -and ($countDiffers -or -not $usable -or $isOutdated)) {
		Save-State SessionsChanged ([datetime]::UtcNow.Ticks)
	}
	if (-not $isStored) {
		$verb = if ($missing) { 'log in' } else { 'store the login' }
		$others = if ($stored -and -not $isTidy) { ", and replace $($stored.Count) stored logins with $($wanted.Count)" } else { '' }
		Invoke-Change "$verb to $Target at $address from $source$others" {
			Set-MutualSecret $Auth
			$route = @{ TargetPortalAddress = "$address"; TargetPortalPortNumber = $port; InitiatorPortalAddress = $source }
			$options = @{ AuthenticationType = $type; IsMultipathEnabled = $mpio; IsPersistent = -not ($usable -or $stored) }
			if ($missing) { $null = Find-Target $Target $route }
			$opened = @(for ($i = 0; $i -lt $missing; $i++) {
				(Connect-IscsiTarget -NodeAddress $Target @route @options @chap).SessionIdentifier
			})
			# Stored logins go only after a session exists that can replace them.
			if ($usable -or $stored) { Update-StoredLogin $Target $address $port $Auth $wanted $Count @(if (-not $usable) { $opened }) }
			Save-State "$path,shown" (Get-ShownType @(Get-StoredLogin $Target $address $port))
		}
	}
	if ($Check) { return }
	Save-State $path "$($settings.created) $hash"
	Save-State "$path,sessions" $Count
	Save-State "$path,initiator" "$iqns"
}

function Get-TargetSession([string]$Target) { Get-IscsiSession | Where-Object { $_.TargetNodeAddress -eq $Target -and $_.IsConnected } }

# Without MPIO a second path would be a second disk, so the first portal that works is the only one.
function Connect-Once([string]$Target, [string[]]$Portals, $Auth) {
	Set-MutualSecret $Auth
	$chap = Get-ChapArgument $Auth
	$errors = foreach ($portal in $Portals) {
		try {
			$address, $port, $source = Resolve-Portal $portal
			$route = @{ TargetPortalAddress = "$address"; TargetPortalPortNumber = $port; InitiatorPortalAddress = $source }
			$null = Find-Target $Target $route
			$null = Connect-IscsiTarget -NodeAddress $Target @route @chap -AuthenticationType (Get-AuthenticationType $Auth) -IsPersistent $false
			return
		} catch {
			"${portal}: $_"
		}
	}
	throw "No login to $Target ($($errors -join '; '))"
}

function Use-TemporaryLun([string]$Target, $Login) {
	$isConnected = [bool](Get-TargetSession $Target)
	if ($Logout -and $isConnected) {
		Invoke-Change "log out of $Target" { Disconnect-IscsiTarget -NodeAddress $Target -Confirm:$false }
	} elseif (-not $Logout -and -not $isConnected) {
		Invoke-Change "log in to $Target" { Connect-Once $Target $Login.portals $Login.auth }
	}
}

try {
	if ($Logout -and -not $settings.once) { throw '-Logout is only for the script of a temporary LUN.' }
	if ($Check) { Write-HostReport }
	Initialize-Service
	if ($settings.once) {
		foreach ($login in $settings.logins) {
			foreach ($name in $login.targets) { Use-TemporaryLun $name $login }
		}
		if (-not $Logout -and -not $failed) { Write-Output 'Bring the new disk online in Disk Management. Never initialize it.' }
		exit [int]$failed
	}
	if ($settings.multipath) { Install-Mpio }
	$mpio = $settings.multipath -or
		[bool]((Get-Command -Name Get-MSDSMAutomaticClaimSettings -ErrorAction SilentlyContinue) -and (Get-MSDSMAutomaticClaimSettings).iSCSI)
	if ($mpio) { Set-MpioTimeout } else { Set-InitiatorTimeout MaxRequestHoldTime -Default 60 -Minimum $outageSeconds }
	# I/O on the path to a failed gateway waits this long, and a takeover needs no more.
	if ($settings.deployment -eq 'gateways') { Set-InitiatorTimeout LinkDownTime -Default 15 -Maximum 5 }
	# Until then, each path would be a disk of its own.
	if (Test-RestartPending ClaimChanged) { Exit-Script -Restart }

	foreach ($login in $settings.logins) {
		foreach ($name in $login.targets) {
			foreach ($entry in $login.portals) {
				try {
					Connect-Path $name $entry $login.auth $login.sessions_per_path
				} catch {
					Write-Output "Failed: $name at ${entry}: $_"
					$failed = $true
				}
			}
		}
	}
	Exit-Script -Restart:((Test-RestartPending TimeoutsChanged) -or (Test-RestartPending SessionsChanged))
} catch {
	Write-Output "Failed: $_"
	exit 1
}
