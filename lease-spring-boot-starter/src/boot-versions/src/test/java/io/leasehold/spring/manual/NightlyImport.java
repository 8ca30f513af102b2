package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ScheduledTime;
import java.time.LocalDateTime;
import org.jspecify.annotations.NullMarked;
import org.springframework.batch.core.BatchStatus;
import org.springframework.batch.core.ExitStatus;
import org.springframework.batch.core.Job;
import org.springframework.batch.core.JobExecution;
import org.springframework.batch.core.JobExecutionException;
import org.springframework.batch.core.JobParametersBuilder;
import org.springframework.batch.core.StepExecution;
import org.springframework.batch.core.explore.JobExplorer;
import org.springframework.batch.core.launch.JobLauncher;
import org.springframework.batch.core.repository.JobInstanceAlreadyCompleteException;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** The recipe for Spring Batch 5. It takes the place of the class of this name in {@code NightlyImportTest}. */
@NullMarked
@Component
class NightlyImport {
    private final JobRepository repository;
    private final JobExplorer explorer;
    private final JobLauncher launcher;
    private final Job job;

    NightlyImport(JobRepository repository, JobExplorer explorer, JobLauncher launcher, Job job) {
        this.repository = repository;
        this.explorer = explorer;
        this.launcher = launcher;
        this.job = job;
    }

    @LeaderOnly(catchUp = "6h")
    @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
    void launch() throws JobExecutionException {
        explorer.findRunningJobExecutions(job.getName()).forEach(this::recover);
        var parameters = new JobParametersBuilder()
                .addString("time", ScheduledTime.current().orElseThrow().toString())
                .toJobParameters();
        try {
            BatchStatus status = launcher.run(job, parameters).getStatus();
            if (status != BatchStatus.COMPLETED) {
                throw new JobExecutionException("The import has ended as " + status);
            }
        } catch (JobInstanceAlreadyCompleteException done) {
            // The last leader completed the import, but couldn't record the run.
        }
    }

    private void recover(JobExecution execution) {
        for (StepExecution step : execution.getStepExecutions()) {
            if (step.getStatus().isRunning()) {
                step.setStatus(BatchStatus.FAILED);
                step.setExitStatus(ExitStatus.FAILED);
                step.setEndTime(LocalDateTime.now());
                repository.update(step);
            }
        }
        execution.setStatus(BatchStatus.FAILED);
        execution.setExitStatus(ExitStatus.FAILED);
        execution.setEndTime(LocalDateTime.now());
        repository.update(execution);
    }
}
