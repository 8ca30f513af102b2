# Adapts the sources of Leasehold's own tests to Spring Boot 3.5. An example of the manual may get only the changes that
# the manual names. Run with sed -E.

# The examples
s/boot\.security\.autoconfigure\.actuate\.web\./boot.actuate.autoconfigure.security./
s/LockRegistry<\?>/LockRegistry/

# The auto-configurations, which are all in one module
s/boot\.(jdbc|transaction)\.autoconfigure\./boot.autoconfigure.\1./
s/"r2dbc\.autoconfigure\./"r2dbc./
s/startsWith\("org\.springframework\.boot\." \+ module\)/matches("org.springframework.boot.(autoconfigure.)?" + module + ".*")/

# NightlyImportTest, for Spring Batch 5
/EnableJdbcJobRepository/d
s/batch\.core\.job\.(parameters\.)?Job/batch.core.Job/
s/batch\.core\.launch\.JobExecution/batch.core.repository.JobExecution/
s/batch\.infrastructure\./batch./
s/chunk\(1\)/chunk(1, transactions)/
s/JobOperator/JobLauncher/
s/operator\.start\(/operator.run(/

# FromSpringIntegrationTest, for Spring Integration 6
s/JdbcLockRegistry\(repository, .*\)/JdbcLockRegistry(repository)/

# The tests of pollers, for Spring Integration 6
s/integration\.(file|jdbc|mail)\.inbound\./integration.\1./
